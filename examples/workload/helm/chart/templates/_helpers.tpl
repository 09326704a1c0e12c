{{- define "django.fullname" -}}
{{ .Release.Name }}-{{ .Chart.Name }}
{{- end }}

{{- define "django.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "django.labels" -}}
{{ include "django.selectorLabels" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* What the site and its Jobs share. */}}
{{- define "django.container" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
env:
  - {name: ADDRESS, value: 0.0.0.0}
  - {name: PGHOST, value: {{ include "django.fullname" . }}-database}
  - {name: FORWARDED_ALLOW_IPS, value: "*"}   # gunicorn takes the scheme from X-Forwarded-Proto
  - name: LANGUAGE_CODE
    valueFrom:
      secretKeyRef: {name: {{ include "django.fullname" . }}, key: language}
volumeMounts: [{name: secrets, mountPath: /run/secrets}]
{{- end }}

{{- define "django.secretVolume" -}}
{name: secrets, secret: {secretName: {{ include "django.fullname" . }}}}
{{- end }}
