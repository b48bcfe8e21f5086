{{- /*
Pods that run files/checks.sh with the image, the settings and the Secrets of the brokers. The output of `helm template`
has none, because `kubectl apply` would take them for ordinary pods: only a real cluster lists the kinds of its APIs.
*/ -}}
{{- if .Capabilities.APIVersions.Has "apps/v1/StatefulSet" }}
{{- $name := include "ottla.name" . }}
{{- $former := include "ottla.liveReplicas" . | int }}
{{- $restarts := include "ottla.restarts" . }}
{{- $hooks := dict "rollback-check" "pre-rollback" "test" "test" }}
{{- if or $restarts (gt $former (int .Values.replicas)) }}
  {{- $_ := set $hooks "upgrade-check" "pre-upgrade" }}
{{- end }}
{{- $spec := (include "ottla.pod" . | fromYaml).spec }}
{{- $broker := first $spec.containers }}
{{- range $suffix, $hook := $hooks }}
{{- $isUpgrade := eq $hook "pre-upgrade" }}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-{{ $suffix }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "ottla.labels" $ | nindent 4 }}
    app.kubernetes.io/component: check
    {{- with $.Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    helm.sh/hook: {{ $hook }}
    # `helm test --logs` reads the pod after it has ended.
    helm.sh/hook-delete-policy: before-hook-creation{{ if ne $hook "test" }},hook-succeeded{{ end }}
    helm.sh/hook-output-log-policy: hook-failed
spec:
  {{- include "ottla.podBasics" $ | nindent 2 }}
  {{- if or (not $isUpgrade) (lookup "v1" "ServiceAccount" $.Release.Namespace $spec.serviceAccountName) }}
  serviceAccountName: {{ $spec.serviceAccountName | quote }}
  {{- end }}
  automountServiceAccountToken: false
  restartPolicy: Never
  # A missing image or Secret keeps the pod from starting. This ends it before Helm's default timeout.
  activeDeadlineSeconds: 270
  # Without --wait, Helm does not wait for the deletion of the last run's pod, which may still be pending.
  terminationGracePeriodSeconds: 0
  containers:
    - name: check
      image: {{ $broker.image | quote }}
      imagePullPolicy: {{ $broker.imagePullPolicy }}
      securityContext: {{- toYaml $broker.securityContext | nindent 8 }}
      resources:
        requests: {cpu: 10m, memory: 64Mi}
        limits: {{- toYaml (dig "resources" "limits" dict $broker) | nindent 10 }}
      command:
        - bash
        - -c
        - {{ $.Files.Get "files/checks.sh" | include "ottla.literal" }}
        - checks.sh
        - {{ eq $hook "test" | ternary "test" "change" }}
      terminationMessagePolicy: FallbackToLogsOnError
      {{- with ($.Values.remoteStorage).secretName }}
      envFrom:
        - secretRef: {name: {{ . | quote }}}
      {{- end }}
      env:
        - {name: POD_NAME, value: {{ $name }}-0}
        - {name: START_SCRIPT, value: {{ $.Files.Get "files/start.sh" | include "ottla.literal" }}}
        - {name: REPLICAS, value: {{ int $.Values.replicas | quote }}}
        - {name: FORMER_REPLICAS, value: {{ $isUpgrade | ternary $former 0 | quote }}}
        - {name: WAITS_FOR_PODS, value: {{ or (not $isUpgrade) (and $restarts (not $.Values.restartWhileDegraded)) | empty | not | quote }}}
        {{- if $isUpgrade }}
        - {name: NEW_SETTINGS, value: {{ include "ottla.newSettings" $ | quote }}}
        {{- else }}
        - {name: VOLUME_BYTES, value: {{ include "ottla.bytes" $.Values.persistence.size | quote }}}
        - name: FORMER_VOLUME_BYTES
          valueFrom: {configMapKeyRef: {name: {{ $name }}-statefulset, key: volumeBytes, optional: true}}
        {{- end }}
        {{- if $.Values.external.enabled }}
        - {name: EXTERNAL_ADDRESSES, value: {{ include "ottla.externalAddresses" $ | quote }}}
        {{- end }}
        {{- range $broker.env }}
        {{- if ne .name "POD_NAME" }}
        - {{ toJson . }}
        {{- end }}
        {{- end }}
      volumeMounts: {{- toYaml $broker.volumeMounts | nindent 8 }}
  volumes:
    - {name: data, emptyDir: {}}
    {{- toYaml $spec.volumes | nindent 4 }}
{{- end }}
{{- if and $restarts (include "ottla.isDown" .) }}
---
# A rolling update waits for its first pod, which cannot become ready alone. So this empty StatefulSet replaces the real one,
# whose pods go with it, and is deleted in turn. The upgrade then creates all pods anew, on their old volumes.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  serviceName: {{ $name }}-headless
  replicas: 0
  selector:
    matchLabels: {app.kubernetes.io/component: none}
  template:
    metadata:
      labels: {app.kubernetes.io/component: none}
    spec:
      {{- include "ottla.podBasics" . | nindent 6 }}
      containers:
        - name: none
          image: {{ $broker.image | quote }}
          securityContext: {{- toYaml $broker.securityContext | nindent 12 }}
{{- end }}
{{- end }}
