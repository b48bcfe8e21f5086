{{- $name := include "ottla.name" . }}
{{- if dig "create" true (.Values.serviceAccount | default dict) }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "ottla.serviceAccount" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
{{- if and .Values.rack.fromZone .Values.rack.kubectlImage }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ .Release.Namespace }}-{{ $name }}-zone
  labels: {{- include "ottla.labels" . | nindent 4 }}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ .Release.Namespace }}-{{ $name }}-zone
  labels: {{- include "ottla.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ .Release.Namespace }}-{{ $name }}-zone}
subjects:
  - {kind: ServiceAccount, name: {{ include "ottla.serviceAccount" . }}, namespace: {{ .Release.Namespace | quote }}}
{{- end }}
{{- if .Values.podDisruptionBudget.enabled }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
{{- end }}
{{- if and .Values.auth.usersSecretName (not .Values.tls.secretName) }}
---
# Without TLS, the nodes' own listeners have no login, so only the nodes may reach them.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "ottla.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 9092}, {port: 9094}, {port: 9644}]
    {{- if (.Values.schemaRegistry).enabled }}
    - ports: [{port: 8081}]
    {{- end }}
    - ports: [{port: 9093}, {port: 9095}]
      from:
        - podSelector:
            matchLabels: {{- include "ottla.selector" . | nindent 14 }}
        - podSelector:
            matchLabels: {{- include "ottla.selector" . | replace "component: broker" "component: check" | nindent 14 }}
{{- end }}
