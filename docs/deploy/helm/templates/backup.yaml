{{- if .Values.backup.enabled -}}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}-backups
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "weft.claim" .Values.backup | nindent 2 }}
---
# Downloads a backup from any node that is ready.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ not (empty .Values.restore) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 21600
      template:
        spec:
          restartPolicy: Never
          {{- include "weft.pod" . | nindent 10 }}
          containers:
          - name: backup
            {{- include "weft.container" . | nindent 12 }}
            args: ["backup", "http://{{ .Release.Name }}", "/backups/{{ .Values.backup.file }}"]
            env:
            - name: WEFT_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ .Values.backup.secret }}, key: token}
            volumeMounts:
            - {name: backups, mountPath: /backups}
          volumes:
          - name: backups
            persistentVolumeClaim: {claimName: {{ .Release.Name }}-backups}
{{- end }}
