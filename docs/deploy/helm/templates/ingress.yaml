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
      - path: /
        pathType: Prefix
        backend:
          service:
            name: {{ .Release.Name }}
            port: {name: http}
{{- end }}
