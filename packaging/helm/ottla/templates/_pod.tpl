{{/* The template of the brokers' pods. Any change of it restarts them. */}}
{{- define "ottla.pod" }}
{{- $name := include "ottla.name" . }}
{{- $usesZone := and .Values.rack.fromZone (not (hasKey .Values.config "broker.rack")) }}
{{- $readsNode := and $usesZone .Values.rack.kubectlImage }}
metadata:
  labels:
    {{- include "ottla.selector" . | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    checksum/config: {{ print (include "ottla.properties" .) (.Files.Get "files/start.sh") | sha256sum | quote }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- include "ottla.podBasics" . | nindent 2 }}
  serviceAccountName: {{ include "ottla.serviceAccount" . }}
  automountServiceAccountToken: {{ not (empty $readsNode) }}
  terminationGracePeriodSeconds: {{ int .Values.terminationGracePeriodSeconds }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ . | quote }}
  {{- end }}
  {{- with .Values.affinity }}
  affinity: {{- toYaml . | nindent 4 }}
  {{- end }}
  topologySpreadConstraints:
    {{- with .Values.topologySpreadConstraints }}
    {{- toYaml . | nindent 4 }}
    {{- else }}
    {{- range list "topology.kubernetes.io/zone" "kubernetes.io/hostname" }}
    - topologyKey: {{ . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "ottla.selector" $ | nindent 10 }}
    {{- end }}
    {{- end }}
  {{- if $readsNode }}
  initContainers:
    - name: zone
      image: {{ .Values.rack.kubectlImage | quote }}
      securityContext: {{- toYaml .Values.securityContext | nindent 8 }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      command:
        - sh
        - -c
        - kubectl get node "$NODE_NAME" -o 'jsonpath={.metadata.labels.topology\.kubernetes\.io/zone}' >/tmp/zone
      env:
        - {name: HOME, value: /tmp}
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
      volumeMounts:
        - {name: tmp, mountPath: /tmp}
  {{- end }}
  containers:
    - name: ottla
      image: {{ include "ottla.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      securityContext: {{- toYaml .Values.securityContext | nindent 8 }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      command: [bash, /mnt/shared/config/start.sh]
      terminationMessagePolicy: FallbackToLogsOnError
      envFrom:
        - configMapRef: {name: {{ $name }}-startup}
        {{- if not (kindIs "bool" .Values.allowNewCluster) }}
        # The later one wins (creation-hooks.yaml).
        - configMapRef: {name: {{ $name }}-created, optional: true}
        {{- end }}
        {{- with (.Values.remoteStorage).secretName }}
        - secretRef: {name: {{ . | quote }}}
        {{- end }}
      env:
        {{- with (.Values.remoteStorage).location }}
        - {name: KAFKA_OTTLA_REMOTE_STORAGE, value: {{ . | quote }}}
        {{- end }}
        - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: POD_DOMAIN, value: {{ include "ottla.domain" . | quote }}}
        - {name: CLUSTER_ID, value: {{ include "ottla.clusterId" . | quote }}}
        - {name: CONTROLLERS, value: {{ include "ottla.controllers" . | quote }}}
        - {name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: {{ include "ottla.voters" . | quote }}}
        {{- if $usesZone }}
        - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
        {{- end }}
        {{- with .Values.external }}
        {{- if .enabled }}
        {{- if and (or .hosts (eq .type "LoadBalancer")) (lt (len .hosts) (int $.Values.replicas)) }}
          {{- fail "external.hosts needs a name or address for each replica" }}
        {{- end }}
        {{- $addresses := list }}
        {{- range $ordinal := until (int $.Values.replicas) }}
          {{- $host := "" }}
          {{- with $.Values.external.hosts }}{{ $host = index . $ordinal }}{{ end }}
          {{- if and (contains ":" $host) (not (hasPrefix "[" $host)) }}{{ $host = printf "[%s]" $host }}{{ end }}
          {{- $port := eq $.Values.external.type "NodePort" | ternary (add $.Values.external.firstNodePort $ordinal) $.Values.external.port }}
          {{- $addresses = printf "%s:%d" $host (int $port) | append $addresses }}
        {{- end }}
        - {name: EXTERNAL_ADDRESSES, value: {{ join " " $addresses | quote }}}
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
        {{- end }}
        {{- end }}
        {{- with .Values.extraEnv }}{{ toYaml . | nindent 8 }}{{ end }}
      ports:
        - {name: client, containerPort: 9092}
        - {name: controller, containerPort: 9093}
        {{- if .Values.external.enabled }}
        - {name: external, containerPort: 9094}
        {{- end }}
        - {name: internal, containerPort: 9095}
        - {name: admin, containerPort: 9644}
        {{- if (.Values.schemaRegistry).enabled }}
        - {name: registry, containerPort: 8081}
        {{- end }}
      # Live also while the node recovers its logs or waits for the quorum.
      {{- if (.Values.remoteStorage).location }}
      # A restore runs before the node listens, and may take hours.
      startupProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 2
        failureThreshold: 43200
      {{- end }}
      livenessProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 10
        timeoutSeconds: 10
        failureThreshold: 6
      # Ready only when all its replicas are in sync. Rolling updates and evictions wait for that.
      readinessProbe:
        httpGet: {path: /health/ready, port: admin}
        # A pod catches up before the others can resolve its new address. They need that once the next pod stops.
        initialDelaySeconds: {{ hasKey .Values "dnsCacheSeconds" | ternary .Values.dnsCacheSeconds 30 | int }}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 2
      volumeMounts:
        - {name: data, mountPath: /var/lib/kafka/data}
        - {name: config, mountPath: /mnt/shared/config, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if .Values.tls.secretName }}
        - {name: tls, mountPath: /etc/ottla/tls, readOnly: true}
        {{- end }}
        {{- if .Values.auth.usersSecretName }}
        - {name: users, mountPath: /etc/ottla/users, readOnly: true}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - {name: config, configMap: {name: {{ $name }}}}
    # In memory, because it holds the TLS key.
    - {name: tmp, emptyDir: {medium: Memory, sizeLimit: 64Mi}}
    {{- with .Values.tls.secretName }}
    - {name: tls, secret: {secretName: {{ . | quote }}}}
    {{- end }}
    {{- with .Values.auth.usersSecretName }}
    - {name: users, secret: {secretName: {{ . | quote }}}}
    {{- end }}
    {{- with .Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}
