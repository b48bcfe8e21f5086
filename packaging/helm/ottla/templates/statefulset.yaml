{{- define "ottla.statefulSet" }}
{{- $name := include "ottla.name" . }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    checksum/pod: {{ include "ottla.podChecksum" . | quote }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ int .Values.replicas }}
  # No pod is ready without a quorum, so they must start together. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
  template: {{- include "ottla.pod" . | trim | nindent 4 }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        # Kubernetes refuses a change of this template, and so of what the volumes belong to.
        annotations:
          ottla/cluster-id: {{ include "ottla.clusterId" . | quote }}
          ottla/controllers: {{ include "ottla.controllers" . | quote }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.persistence.size | quote }}
{{- end }}
{{- include "ottla.guards" . }}
{{- $statefulSet := include "ottla.statefulSet" . }}
{{- $statefulSet }}
---
# What the checks compare with where they cannot read the StatefulSet: after its deletion, and in a rollback.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ottla.name" . }}-statefulset
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
data:
  json: {{ fromYaml $statefulSet | toJson | quote }}
  volumeBytes: {{ include "ottla.bytes" .Values.persistence.size | quote }}
