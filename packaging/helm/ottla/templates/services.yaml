{{- $name := include "ottla.name" . }}
# Gives each pod its DNS name, also before it is ready: the nodes need each other to get there.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "ottla.labels" . | nindent 4 }}
    app.kubernetes.io/component: headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "ottla.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092, targetPort: client}
    - {name: controller, port: 9093, targetPort: controller}
    - {name: internal, port: 9095, targetPort: internal}
    - {name: admin, port: 9644, targetPort: admin}
---
# The bootstrap address of clients in Kubernetes.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  selector: {{- include "ottla.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092, targetPort: client}
    {{- if (.Values.schemaRegistry).enabled }}
    - {name: registry, port: 8081, targetPort: registry}
    {{- end }}
{{- if .Values.external.enabled }}
{{- $external := .Values.external }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $host := "" }}
{{- if lt $ordinal (len $external.hosts) }}{{ $host = index $external.hosts $ordinal }}{{ end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $ordinal }}-external
  namespace: {{ $.Release.Namespace | quote }}
  labels: {{- include "ottla.labels" $ | nindent 4 }}
  {{- with $external.annotations }}
  annotations:
    {{- range $key, $value := . }}
    {{ $key | quote }}: {{ include "ottla.text" (list $key $value) | replace "{host}" $host | quote }}
    {{- end }}
  {{- end }}
spec:
  type: {{ $external.type }}
  # A broker leads its in-sync partitions while others still catch up.
  publishNotReadyAddresses: true
  {{- if eq $external.type "LoadBalancer" }}
  {{- with $external.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  selector:
    {{- include "ottla.selector" $ | nindent 4 }}
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $ordinal }}
  ports:
    - name: external
      port: {{ int $external.port }}
      targetPort: external
      {{- if eq $external.type "NodePort" }}
      {{- if and (le (int $external.firstNodePort) 32767) (gt (add $external.firstNodePort $ordinal) 32767) }}
        {{- fail "external.firstNodePort leaves no port up to 32767 for each replica" }}
      {{- end }}
      nodePort: {{ add $external.firstNodePort $ordinal }}
      {{- end }}
{{- end }}
{{- end }}
