{{- if .Values.ingress.enabled }}
{{- $url := urlParse .Values.publicUrl }}
{{- if trimAll "/" $url.path }}
{{- fail "publicUrl has a path, which the proxy must remove; set ingress.enabled=false and write an ingress for it" }}
{{- end -}}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ .Release.Name }}
  annotations:
    {{- toYaml .Values.ingress.annotations | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls:
  - {hosts: [{{ $url.hostname }}], secretName: {{ . }}}
  {{- end }}
  rules:
  - host: {{ $url.hostname }}
    http:
      paths:
      {{- $sharded := gt (int .Values.shards) 1 }}
      {{- if $sharded }}
      {{- range $shard := include "weft.shards" . | splitList " " }}
      - path: /shard/{{ $shard }}/
        pathType: Prefix
        backend:
          service:
            name: {{ include "weft.name" (list $ $shard) }}
            port: {name: http}
      {{- end }}
      {{- end }}
      - path: /
        pathType: Prefix
        backend:
          service:
            name: {{ .Release.Name }}{{ if $sharded }}-all{{ end }}
            port: {name: http}
{{- end }}
