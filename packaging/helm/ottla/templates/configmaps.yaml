# Pods of every revision mount these files.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ottla.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
data:
  start.sh: | {{- .Files.Get "files/start.sh" | trim | nindent 4 }}
  checks.sh: | {{- .Files.Get "files/checks.sh" | trim | nindent 4 }}
  {{- $properties := include "ottla.properties" . }}
  {{- if include "ottla.hasOldPods" . }}
    {{- $properties = dig "data" "server.properties" $properties (lookup "v1" "ConfigMap" .Release.Namespace (include "ottla.name" .)) }}
  {{- end }}
  server.properties: | {{- $properties | trim | nindent 4 }}
  node-client.properties: |
    # For commands in a pod, with the listener INTERNAL on port 9095.
    {{- if .Values.tls.secretName }}
    security.protocol=SSL
    ssl.keystore.type=PEM
    ssl.keystore.location=/tmp/keystore.pem
    ssl.truststore.type=PEM
    ssl.truststore.location=/etc/ottla/tls/ca.crt
    {{- end }}
---
# These settings matter only to a new node, or one that starts after a loss of volumes, so a change restarts no pod.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ottla.name" . }}-startup
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
data:
  {{- if kindIs "bool" .Values.allowNewCluster }}
  KAFKA_OTTLA_ALLOW_NEW_CLUSTER: {{ .Values.allowNewCluster | quote }}
  {{- else }}
  KAFKA_OTTLA_ALLOW_NEW_CLUSTER: {{ include "ottla.isNew" . | default "false" | quote }}
  {{- end }}
  {{- if include "ottla.hasOldPods" . }}
  UPGRADE_FROM_OLD_CHART: {{ .Release.Revision | quote }}
  {{- end }}
  {{- if .Values.external.enabled }}
  EXTERNAL_ADDRESSES: {{ include "ottla.externalAddresses" . | quote }}
  {{- end }}
  {{- with .Values.recovery.lostDirectories }}
  KAFKA_OTTLA_LOST_DIRECTORIES: {{ join "," . | quote }}
  {{- end }}
  {{- if .Values.recovery.votesWithoutLog }}
  KAFKA_OTTLA_VOTES_WITHOUT_LOG: "true"
  {{- end }}
  {{- if .Values.recovery.quorum }}
  RECOVER_QUORUM: "true"
  {{- end }}
  {{- if .Values.recovery.restore }}
  RESTORE_OPTIONS: {{ .Values.recovery.restoreOptions | default "" | quote }}
  RESTORE_BROKERS: {{ until (int .Values.replicas) | join "," | quote }}
  {{- end }}
