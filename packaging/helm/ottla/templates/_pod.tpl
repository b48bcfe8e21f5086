{{/* The template of the brokers' pods. Any change of it restarts them. */}}
{{- define "ottla.pod" }}
{{- $name := include "ottla.name" . }}
{{- $usesZone := and .Values.rack.fromZone (not (hasKey .Values.config "broker.rack")) }}
{{- $readsNode := and $usesZone .Values.rack.kubectlImage }}
{{- /* Long enough for another pod to start and become ready. */}}
{{- $maxWait := add 60 (include "ottla.addressSeconds" .) }}
{{- $resources := deepCopy (.Values.resources | default dict) }}
{{- with dig "limits" "memory" "" $resources }}
  {{- $resources = merge $resources (dict "requests" (dict "memory" .)) }}
{{- end }}
{{- range $key, $value := include "ottla.selector" . | fromYaml }}
  {{- if ne (dig $key $value ($.Values.podLabels | default dict)) $value }}
    {{- fail (printf "podLabels: %s is in the StatefulSet's selector, which cannot change" $key) }}
  {{- end }}
{{- end }}
metadata:
  labels:
    {{- include "ottla.selector" . | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    checksum/config: {{ print (.Files.Get "files/start.sh") (.Files.Get "files/checks.sh") | sha256sum | quote }}
    {{- if .Values.external.enabled }}
    checksum/external: {{ include "ottla.externalChecksum" . | quote }}
    {{- end }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- include "ottla.podBasics" . | nindent 2 }}
  serviceAccountName: {{ include "ottla.serviceAccount" . }}
  automountServiceAccountToken: {{ not (empty $readsNode) }}
  terminationGracePeriodSeconds: {{ add $maxWait .Values.terminationGracePeriodSeconds }}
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
      resources: {{- toYaml $resources | nindent 8 }}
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
      resources: {{- toYaml $resources | nindent 8 }}
      command: [bash, /mnt/shared/config/start.sh]
      lifecycle:
        preStop:
          exec: {command: [bash, /tmp/checks.sh, stop]}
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
        - {name: START_DELAY_SECONDS, value: {{ include "ottla.startDelaySeconds" . | quote }}}
        - {name: MAX_WAIT_SECONDS, value: {{ $maxWait | quote }}}
        # A pod keeps the settings of its own revision, also if it restarts in the middle of an update.
        - {name: SERVER_PROPERTIES, value: {{ include "ottla.properties" . | trim | include "ottla.literal" }}}
        {{- if $usesZone }}
        - {name: ZONE, valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}}
        {{- end }}
        {{- if .Values.external.enabled }}
        - {name: HOST_IP, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}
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
      # start.sh may wait for DNS before the node listens, and a restore may take hours.
      startupProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 2
        failureThreshold: {{ (.Values.remoteStorage).location | empty | ternary $maxWait 43200 }}
      # Live also while the node recovers its logs or waits for the quorum.
      livenessProbe:
        httpGet: {path: /health/live, port: admin}
        periodSeconds: 10
        timeoutSeconds: 10
        failureThreshold: 6
      # Rolling updates, evictions and the bootstrap Service all go by this.
      readinessProbe:
        httpGet: {path: "/health/ready?for=service", port: admin}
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
