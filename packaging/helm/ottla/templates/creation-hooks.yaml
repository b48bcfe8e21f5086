{{- /*
An installation allows empty volumes to create a cluster, and its objects stay until the next upgrade. These hooks end
that permission as soon as the cluster runs: a Job waits for it, and then Helm creates a ConfigMap that overrides the
setting. An uninstallation deletes that ConfigMap.
*/ -}}
{{- $name := include "ottla.name" . }}
{{- if and (include "ottla.isNew" .) (not (kindIs "bool" .Values.allowNewCluster)) }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-wait
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
spec:
  template:
    metadata:
      labels: {{- include "ottla.labels" . | nindent 8 }}
    spec:
      {{- include "ottla.podBasics" . | nindent 6 }}
      restartPolicy: OnFailure
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 1
      containers:
        - name: wait
          image: {{ include "ottla.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {cpu: 100m, memory: 64Mi}
          command:
            - bash
            - -c
            - |
              is_ready() (
                exec 3<>/dev/tcp/{{ $name }}-0.{{ include "ottla.domain" . }}/9644 &&
                  printf 'GET /health/ready HTTP/1.0\r\n\r\n' >&3 && read -rt 5 _ status _ <&3 && [[ $status == 200 ]]
              )
              echo "waiting for {{ $name }}-0 to be ready"
              until is_ready 2>/dev/null; do sleep 1; done
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-created
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation
data:
  KAFKA_OTTLA_ALLOW_NEW_CLUSTER: "false"
{{- end }}
---
# Helm deletes a hook's object only to replace it. This empty one replaces the ConfigMap, and is then deleted.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-created
  namespace: {{ .Release.Namespace | quote }}
  labels: {{- include "ottla.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-delete
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data: {}
