{{- if .Values.serviceMonitor.kafkaNames }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "ottla.name" . }}-kafka-names
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "files/kafka-names.yaml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
