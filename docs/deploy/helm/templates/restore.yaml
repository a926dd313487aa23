{{- if .Values.restore -}}
# The first node's disk, under the name that the StatefulSet will look for.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ .Release.Name }}-0
  labels: {app: {{ .Release.Name }}}
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "weft.claim" .Values.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-restore
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      {{- include "weft.pod" . | nindent 6 }}
      containers:
      - name: restore
        {{- include "weft.container" . | nindent 8 }}
        args: ["backup", "restore", "/backups/{{ .Values.restore }}", "/data"]
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: backups, mountPath: /backups}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: data-{{ .Release.Name }}-0}
      - name: backups
        persistentVolumeClaim: {claimName: {{ .Release.Name }}-backups}
{{- end }}
