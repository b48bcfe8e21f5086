{{/* Short enough for the longest suffix, and for the revision label of a StatefulSet's pods. */}}
{{- define "ottla.name" -}}
{{- $name := contains "ottla" .Release.Name | ternary .Release.Name (printf "%s-ottla" .Release.Name) -}}
{{- $name | replace "." "-" | trunc 45 | trimSuffix "-" -}}
{{- end }}

{{- define "ottla.serviceAccount" -}}
{{- (.Values.serviceAccount).name | default (include "ottla.name" .) | quote -}}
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

{{/* A value as it was written, from (list NAME VALUE). Helm reads numbers as floats, and prints them with an exponent. */}}
{{- define "ottla.text" -}}
{{- $value := last . -}}
{{- if kindIs "float64" $value -}}
  {{- if or (ge $value 9007199254740992.0) (le $value -9007199254740992.0) -}}
    {{- fail (printf "%s: Helm rounds a number of this size; put it in quotes" (first .)) -}}
  {{- end -}}
  {{- toJson $value -}}
{{- else -}}
  {{- $value -}}
{{- end -}}
{{- end }}

{{/* A size in bytes. Kubernetes rewrites 1.5Gi as 1536Mi, and 1.1Gi in thousandths (m). */}}
{{- define "ottla.bytes" -}}
{{- $unit := regexFind "[A-Za-z]*$" . -}}
{{- $number := trimSuffix $unit . | float64 -}}
{{- if eq $unit "m" }}{{ $number = divf $number 1000 }}{{ end -}}
{{- range until (get (dict "k" 1 "K" 1 "M" 2 "G" 3 "T" 4 "P" 5 "E" 6) (trimSuffix "i" $unit) | default 0) -}}
  {{- $number = mulf $number (hasSuffix "i" $unit | ternary 1024 1000) -}}
{{- end -}}
{{- ceil $number | int64 -}}
{{- end }}

{{- define "ottla.image" -}}
{{- $tag := include "ottla.text" (list "image.tag" (.Values.image.tag | default .Chart.AppVersion)) -}}
{{- if and (kindIs "float64" .Values.image.tag) (contains "." $tag) -}}
  {{- fail "image.tag: put it in quotes, because YAML reads 1.10 as 1.1" -}}
{{- end -}}
{{ .Values.image.repository }}:{{ $tag }}
{{- end }}

{{/* A pod's DNS name is its name, a dot and this. */}}
{{- define "ottla.domain" -}}
{{ include "ottla.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/* 22 hexadecimal digits are a valid id; with a final A, Kafka prints it the same way. */}}
{{- define "ottla.clusterId" -}}
{{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21 | printf "%sA") }}
{{- end }}

{{/* The number of controllers. The quorum is static, so existing volumes keep their own. */}}
{{- define "ottla.controllers" -}}
{{- $replicas := int .Values.replicas -}}
{{- $count := .Values.controllers | default (ge $replicas 3 | ternary 3 1) | int -}}
{{- $claim := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "data-%s-0" (include "ottla.name" .)) -}}
{{- with include "ottla.live" . | fromJson -}}
  {{- $claim = first .spec.volumeClaimTemplates -}}
{{- end -}}
{{- with dig "metadata" "annotations" "ottla/controllers" "" $claim -}}
  {{- $installed := int . -}}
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
  "ottla.address.change.delay.ms" (mul 1000 (include "ottla.addressSeconds" .))
  "ottla.allow.new.cluster" false
  "ottla.balancer.initial.mode" "full"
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
{{- if (.Values.schemaRegistry).enabled -}}
  {{- $_ := set $all "schema.registry.listener" ($tls | ternary "https://0.0.0.0:8081" "0.0.0.0:8081") -}}
  {{- /* The nodes' own client certificates would make it require a login that clients do not have. */ -}}
  {{- if and $tls (not $sasl) (not (regexMatch "ssl[.]client[.]auth|sasl[.]" (toJson .Values.config))) -}}
    {{- $_ := set $all "schema.registry.allow.anonymous" true -}}
  {{- end -}}
{{- end -}}
{{- if .Values.auth.acls -}}
  {{- if not $sasl }}{{ fail "auth.acls needs auth.usersSecretName" }}{{ end -}}
  {{- $node := "ANONYMOUS" -}}
  {{- if $tls }}{{ $node = required "auth.acls needs tls.nodePrincipal" .Values.tls.nodePrincipal }}{{ end -}}
  {{- $_ := set $all "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer" -}}
  {{- $users := list -}}
  {{- range prepend .Values.auth.superUsers $node -}}
    {{- if contains ";" . }}{{ fail (printf "auth.superUsers: %s must be one name" .) }}{{ end -}}
    {{- $users = trimPrefix "User:" . | printf "User:%s" | append $users -}}
  {{- end -}}
  {{- $_ := set $all "super.users" (join ";" $users) -}}
{{- end -}}
{{- range $key, $value := .Values.config -}}
  {{- if has $key (list "node.id" "broker.id" "cluster.id" "process.roles" "listeners" "advertised.listeners" "log.dirs"
                        "log.dir" "controller.quorum.voters" "ottla.allow.new.cluster") -}}
    {{- fail (printf "config: the chart sets %s itself" $key) -}}
  {{- end -}}
  {{- if not (regexMatch "^[A-Za-z][A-Za-z0-9._-]*$" $key) -}}
    {{- fail (printf "config: %q is not the name of a setting" $key) -}}
  {{- end -}}
  {{- if and (regexMatch "[.](password|secret|key|rack|name)$" $key) (or (kindIs "float64" $value) (kindIs "bool" $value)) -}}
    {{- fail (printf "config: put the value of %s in quotes, because YAML changes text such as 007, 1.10 or no" $key) -}}
  {{- end -}}
  {{- $items := list -}}
  {{- range kindIs "slice" $value | ternary $value (list $value) -}}
    {{- $items = include "ottla.text" (list $key .) | append $items -}}
  {{- end -}}
  {{- $_ := set $all $key (join (has $key (list "super.users" "ottla.first.users") | ternary ";" ",") $items) -}}
{{- end -}}
{{- range $key, $value := $all }}
{{ $key }}={{ $value | toString | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r"
  | replace "\u0085" "\\u0085" | replace "\u2028" "\\u2028" | replace "\u2029" "\\u2029" }}
{{- end }}
{{- end }}

{{/* What the brokers' pods and the hooks' pods share. */}}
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

{{/* Text as the value of a variable or an argument, in which Kubernetes would expand $(NAME). */}}
{{- define "ottla.literal" -}}
{{ replace "$" "$$" . | toJson }}
{{- end }}

{{/* The values of an older chart, which --reuse-values keeps, lack some keys. */}}
{{- define "ottla.dnsCacheSeconds" -}}
{{ hasKey .Values "dnsCacheSeconds" | ternary .Values.dnsCacheSeconds 30 | int }}
{{- end }}

{{/* How long clients may use the old address of a pod. */}}
{{- define "ottla.addressSeconds" -}}
{{ hasKey .Values "clientDnsCacheSeconds" | ternary .Values.clientDnsCacheSeconds 30 | add (include "ottla.dnsCacheSeconds" .) }}
{{- end }}

{{/*
For wait_for_dns in start.sh. When DNS has dropped an address, a node of 0.5 may go on with a connection attempt to it for 30 s.
If the next pod stopped meanwhile, that node could not reach the new controller, and would be fenced.
*/}}
{{- define "ottla.startDelaySeconds" -}}
{{- $dns := include "ottla.dnsCacheSeconds" . | int -}}
{{- and (gt $dns 0) (gt (int .Values.replicas) 1) | ternary (max (add $dns 30) (include "ottla.addressSeconds" .)) 0 -}}
{{- end }}

{{/* HOST:PORT for each pod, with spaces between them. An empty host stands for the pod's machine. */}}
{{- define "ottla.externalAddresses" -}}
{{- $external := .Values.external -}}
{{- if and (or $external.hosts (eq $external.type "LoadBalancer")) (lt (len $external.hosts) (int .Values.replicas)) -}}
  {{- fail "external.hosts needs a name or address for each replica" -}}
{{- end -}}
{{- $addresses := list -}}
{{- range $ordinal := until (int .Values.replicas) -}}
  {{- $host := "" -}}
  {{- with $external.hosts }}{{ $host = index . $ordinal }}{{ end -}}
  {{- if and (contains ":" $host) (not (hasPrefix "[" $host)) }}{{ $host = printf "[%s]" $host }}{{ end -}}
  {{- $port := eq $external.type "NodePort" | ternary (add $external.firstNodePort $ordinal) $external.port -}}
  {{- $addresses = printf "%s:%d" $host (int $port) | append $addresses -}}
{{- end -}}
{{- join " " $addresses -}}
{{- end }}

{{/* It changes when the external address of an existing pod does, but not when pods come or go. */}}
{{- define "ottla.externalChecksum" -}}
{{- $name := include "ottla.name" . -}}
{{- $new := printf "%s " (include "ottla.externalAddresses" .) -}}
{{- $old := printf "%s " (dig "data" "EXTERNAL_ADDRESSES" "" (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-startup" $name))) -}}
{{- $live := dig "spec" "template" "metadata" "annotations" "checksum/external" "" (include "ottla.live" . | fromJson) -}}
{{- if and $live (or (hasPrefix $old $new) (hasPrefix $new $old)) -}}
  {{- $live -}}
{{- else -}}
  {{- list (splitList " " $new | first) .Values.external.hosts | toJson | sha256sum -}}
{{- end -}}
{{- end }}
