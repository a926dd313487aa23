{{- range .Values.restoreShards }}
{{- if not (include "weft.shards" $ | splitList " " | has .) }}
{{- fail (printf "restoreShards names %v, but there is no such shard" .) }}
{{- end }}
{{- end }}
{{- range $shard := include "weft.shards" . | splitList " " }}
{{- $name := include "weft.name" (list $ $shard) }}
{{- if include "weft.restoring" (list $ $shard) }}
---
# The first node's disk, under the name that the StatefulSet will look for.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-{{ $name }}-0
  labels: {app: {{ $name }}}
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "weft.claim" $.Values.storage | nindent 2 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-restore
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      {{- include "weft.pod" $ | nindent 6 }}
      containers:
      - name: restore
        {{- include "weft.container" $ | nindent 8 }}
        args: ["backup", "restore", "/backups/{{ $.Values.restore }}", "/data"]
        volumeMounts:
        - {name: data, mountPath: /data}
        - {name: backups, mountPath: /backups}
      volumes:
      - name: data
        persistentVolumeClaim: {claimName: data-{{ $name }}-0}
      - name: backups
        persistentVolumeClaim: {claimName: {{ $name }}-backups}
{{- end }}
{{- end }}
