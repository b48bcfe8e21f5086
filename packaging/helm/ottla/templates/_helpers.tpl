{{/* Short enough for the longest suffix, and for the revision label of a StatefulSet's pods. */}}
{{- define "ottla.name" -}}
{{- $name := contains "ottla" .Release.Name | ternary .Release.Name (printf "%s-ottla" .Release.Name) -}}
{{- $name | replace "." "-" | trunc 45 | trimSuffix "-" -}}
{{- end }}

{{- define "ottla.selector" -}}
app.kubernetes.io/name: ottla
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: broker
{{- end }}

{{- define "ottla.labels" -}}
app.kubernetes.io/name: ottla
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "ottla.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
{{- end }}

{{/* A pod's DNS name is its name, a dot and this. */}}
{{- define "ottla.domain" -}}
{{ include "ottla.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* 22 hexadecimal digits are a valid id; with a final A, Kafka prints it the same way. */}}
{{- define "ottla.clusterId" -}}
{{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21 | printf "%sA") }}
{{- end }}

{{/* The number of controllers. The quorum is static, so an installed release keeps its own. */}}
{{- define "ottla.controllers" -}}
{{- $replicas := int .Values.replicas -}}
{{- $count := .Values.controllers | default (ge $replicas 3 | ternary 3 1) | int -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ottla.name" .) -}}
  {{- $installed := get (first .spec.volumeClaimTemplates).metadata.annotations "ottla/controllers" | int -}}
  {{- if and $.Values.controllers (ne $count $installed) -}}
    {{- fail (printf "controllers cannot change: this cluster was installed with %d" $installed) -}}
  {{- end -}}
  {{- $count = $installed -}}
{{- end -}}
{{- if lt $replicas $count -}}
  {{- fail (printf "replicas is %d, but the cluster has %d controllers" $replicas $count) -}}
{{- end -}}
{{- $count -}}
{{- end }}

{{- define "ottla.voters" -}}
{{- $voters := list -}}
{{- range until (include "ottla.controllers" . | int) -}}
  {{- $voters = printf "%d@%s-%d.%s:9093" . (include "ottla.name" $) . (include "ottla.domain" $) | append $voters -}}
{{- end -}}
{{- join "," $voters -}}
{{- end }}

{{/*
Not empty if the cluster has yet to be created: at the installation, and at an upgrade that repairs an installation
which never ran. Without access to Kubernetes (`helm template`), `lookup` finds nothing.
*/}}
{{- define "ottla.isNew" -}}
{{- $name := include "ottla.name" . -}}
{{- $pods := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- $created := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-created" $name) -}}
{{- if or .Release.IsInstall (and $pods (not $created)) }}true{{ end -}}
{{- end }}

{{- define "ottla.properties" -}}
{{- $tls := not (empty .Values.tls.secretName) -}}
{{- $sasl := not (empty .Values.auth.usersSecretName) -}}
{{- $nodes := $tls | ternary "SSL" "PLAINTEXT" -}}
{{- $clients := $sasl | ternary (printf "SASL_%s" $nodes) $nodes -}}
{{- $copies := min 3 .Values.replicas -}}
{{- $inSync := max 1 (sub $copies 1) -}}
{{- $all := dict
  "admin.listener" "0.0.0.0:9644"
  "controller.listener.names" "CONTROLLER"
  "inter.broker.listener.name" "INTERNAL"
  "listener.security.protocol.map" (printf "CLIENT:%s,EXTERNAL:%s,INTERNAL:%s,CONTROLLER:%s" $clients $clients $nodes $nodes)
  "default.replication.factor" $copies
  "min.insync.replicas" $inSync
  "offsets.topic.replication.factor" $copies
  "transaction.state.log.replication.factor" $copies
  "transaction.state.log.min.isr" $inSync
  "ottla.allow.new.cluster" false
  "ottla.new.cluster.requires.all.voters" true
  "ottla.rebuild.lost.directories" true -}}
{{- if $tls -}}
  {{- $_ := merge $all (dict
    "ssl.keystore.type" "PEM"
    "ssl.keystore.location" "/tmp/keystore.pem"
    "ssl.truststore.type" "PEM"
    "ssl.truststore.location" "/etc/ottla/tls/ca.crt"
    "listener.name.internal.ssl.client.auth" "required"
    "listener.name.controller.ssl.client.auth" "required") -}}
{{- end -}}
{{- if $sasl -}}
  {{- $_ := set $all "sasl.enabled.mechanisms" "SCRAM-SHA-512,SCRAM-SHA-256" -}}
{{- end -}}
{{- if .Values.auth.acls -}}
  {{- if not $sasl }}{{ fail "auth.acls needs auth.usersSecretName" }}{{ end -}}
  {{- $node := "ANONYMOUS" -}}
  {{- if $tls }}{{ $node = required "auth.acls needs tls.nodePrincipal" .Values.tls.nodePrincipal }}{{ end -}}
  {{- $_ := set $all "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer" -}}
  {{- $_ := set $all "super.users" (prepend .Values.auth.superUsers $node | join ";User:" | printf "User:%s") -}}
{{- end -}}
{{- range $key, $value := .Values.config -}}
  {{- if has $key (list "node.id" "broker.id" "cluster.id" "process.roles" "listeners" "advertised.listeners" "log.dirs"
                        "controller.quorum.voters" "ottla.allow.new.cluster") -}}
    {{- fail (printf "config: the chart sets %s itself" $key) -}}
  {{- end -}}
  {{- /* Helm reads numbers as floats, and would print 1073741824 with an exponent. */ -}}
  {{- if kindIs "float64" $value }}{{ $value = toJson $value }}{{ end -}}
  {{- if kindIs "slice" $value }}{{ $value = join (eq $key "super.users" | ternary ";" ",") $value }}{{ end -}}
  {{- $_ := set $all $key $value -}}
{{- end -}}
{{- range $key, $value := $all }}
{{ $key }}={{ $value | toString | replace "\\" "\\\\" | replace "\n" "\\n" }}
{{- end }}
{{- end }}

{{/* What the brokers' pods and the hook's pod share. */}}
{{- define "ottla.podBasics" -}}
# A Service named kafka would become KAFKA_* variables, which are settings.
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . | quote }}
  {{- end }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}
