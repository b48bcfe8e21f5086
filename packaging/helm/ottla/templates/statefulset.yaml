{{- $name := include "ottla.name" . }}
{{- $pod := include "ottla.pod" . | trim }}
{{- /*
With parallel pod management, Kubernetes starts a rolling update even if another pod is down, which can cost the quorum.
An update that repairs an unfinished one, or a cluster that is down anyway, goes ahead.
*/}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
  {{- $ready := int .status.readyReplicas }}
  {{- $isDegraded := and (gt $ready 0) (lt $ready (min .spec.replicas $.Values.replicas)) }}
  {{- $isSettled := eq (toString .status.currentRevision) (toString .status.updateRevision) }}
  {{- $restarts := ne (get .metadata.annotations "checksum/pod") (sha256sum $pod) }}
  {{- if and $isDegraded $isSettled $restarts (not $.Values.restartWhileDegraded) }}
    {{- fail (printf "this upgrade restarts the pods, but only %d of %d are ready: wait for them, or set restartWhileDegraded=true" $ready (int .spec.replicas)) }}
  {{- end }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    checksum/pod: {{ sha256sum $pod | quote }}
spec:
  serviceName: {{ $name }}-headless
  replicas: {{ int .Values.replicas }}
  # No pod is ready without a quorum, so they must start together. Updates still go one pod at a time.
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
  template: {{- $pod | nindent 4 }}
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
