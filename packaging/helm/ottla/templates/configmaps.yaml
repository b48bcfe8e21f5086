# A change of these files restarts the pods.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "ottla.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
data:
  start.sh: | {{- .Files.Get "files/start.sh" | trim | nindent 4 }}
  server.properties: | {{- include "ottla.properties" . | trim | nindent 4 }}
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
# These settings matter only to a node that starts after a loss of volumes, so a change restarts no pod.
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
