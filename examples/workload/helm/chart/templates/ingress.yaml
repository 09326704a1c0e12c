apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ include "django.fullname" . }}
  labels: {{- include "django.labels" . | nindent 4 }}
  annotations: {{- toYaml .Values.ingress.annotations | nindent 4 }}
spec:
  ingressClassName: {{ .Values.ingress.className }}
  tls:
    - hosts: [{{ .Values.ingress.host | quote }}]
      secretName: {{ include "django.fullname" . }}-tls
  rules:
    - host: {{ .Values.ingress.host | quote }}
      http:
        paths:
          - path: /
            pathType: Exact
            backend:
              service: {name: {{ include "django.fullname" . }}, port: {name: http}}
          {{- range .Values.ingress.prefixes }}
          - path: {{ . }}
            pathType: Prefix
            backend:
              service: {name: {{ include "django.fullname" $ }}, port: {number: {{ $.Values.service.port }}}}
          {{- end }}
