{{- if .Values.backup.enabled }}
{{- range $shard := include "weft.shards" . | splitList " " }}
{{- $name := include "weft.name" (list $ $shard) }}
{{- $url := printf "http://%s%s" $name (int $.Values.shards | empty | ternary "" (printf "/shard/%s/" $shard)) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}-backups
  annotations:
    helm.sh/resource-policy: keep
spec:
  {{- include "weft.claim" $.Values.backup | nindent 2 }}
{{- if not (include "weft.restoring" (list $ $shard)) }}
---
# Most storage classes create a volume only when a pod uses it. Until then, `helm --wait` would wait for the claim.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-volume-{{ $.Release.Revision }}
spec:
  ttlSecondsAfterFinished: 900
  template:
    spec:
      restartPolicy: Never
      {{- include "weft.pod" $ | nindent 6 }}
      containers:
      - name: volume
        {{- include "weft.container" $ | nindent 8 }}
        args: ["--version"]
        volumeMounts:
        - {name: backups, mountPath: /backups}
      volumes:
      - name: backups
        persistentVolumeClaim: {claimName: {{ $name }}-backups}
{{- end }}
---
# Downloads a backup from any node that is ready.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ $name }}-backup
spec:
  schedule: {{ quote $.Values.backup.schedule }}
  suspend: {{ not (empty (include "weft.restoring" (list $ $shard))) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 21600
      template:
        spec:
          restartPolicy: Never
          {{- include "weft.pod" $ | nindent 10 }}
          containers:
          - name: backup
            {{- include "weft.container" $ | nindent 12 }}
            args: ["backup", "{{ $url }}", "/backups/{{ $.Values.backup.file }}"]
            env:
            - name: WEFT_TOKEN
              valueFrom:
                secretKeyRef: {name: {{ $.Values.backup.secret }}, key: token}
            volumeMounts:
            - {name: backups, mountPath: /backups}
          volumes:
          - name: backups
            persistentVolumeClaim: {claimName: {{ $name }}-backups}
{{- end }}
{{- end }}
