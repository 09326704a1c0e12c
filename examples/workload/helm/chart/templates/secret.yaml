apiVersion: v1
kind: Secret
metadata:
  name: {{ include "django.fullname" . }}
  labels: {{- include "django.labels" . | nindent 4 }}
type: Opaque
data:
  language: {{ .Values.language | b64enc | quote }}
  {{- $existing := lookup "v1" "Secret" .Release.Namespace (include "django.fullname" .) }}
  {{- range list "secret-key" "admin-password" "database-password" }}
  {{ . }}: {{ dig "data" . (randAlphaNum 50 | b64enc) $existing | quote }}
  {{- end }}
