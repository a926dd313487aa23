{{/* The settings that all pods share. */}}
{{- define "weft.pod" -}}
automountServiceAccountToken: false
# Without the next line, Kubernetes sets variables such as WEFT_PORT, and weft refuses unknown variables.
enableServiceLinks: false
securityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* The settings that all containers share. */}}
{{- define "weft.container" -}}
image: {{ .Values.image }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* A claim for a volume, given its size and className. */}}
{{- define "weft.claim" -}}
accessModes: [ReadWriteOnce]
{{- with .className }}
storageClassName: {{ . }}
{{- end }}
resources:
  requests: {storage: {{ .size }}}
{{- end }}
