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

{{/* The names of the shards, separated by spaces: a to z, then aa, ab and so on. */}}
{{- define "weft.shards" -}}
{{- if not (and (regexMatch "^[0-9]+$" (toString .Values.shards)) (le (int .Values.shards) 64)) }}
{{- fail "shards must be a number from 0 to 64" }}
{{- end }}
{{- $shards := list "a" }}
{{- range untilStep 1 (int .Values.shards) 1 }}
{{- $first := lt . 26 | ternary "" (printf "%c" (add 96 (div . 26))) }}
{{- $shards = append $shards (printf "%s%c" $first (add 97 (mod . 26))) }}
{{- end }}
{{- join " " $shards }}
{{- end }}

{{/* The name of a shard's objects, given the root and the shard. Shard a keeps its names, and so its disks. */}}
{{- define "weft.name" -}}
{{ (first .).Release.Name }}{{ if ne (last .) "a" }}-{{ last . }}{{ end }}
{{- end }}

{{/* Not empty while a shard is being restored, given the root and the shard. */}}
{{- define "weft.restoring" -}}
{{- $values := (first .).Values }}
{{- if and $values.restore (or (empty $values.restoreShards) (has (last .) $values.restoreShards)) }}true{{ end }}
{{- end }}
