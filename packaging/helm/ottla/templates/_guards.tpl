{{/* What an upgrade would do to the running release. Without access to Kubernetes (`helm template`), all of these are empty. */}}

{{- define "ottla.podChecksum" -}}
{{ include "ottla.pod" . | trim | sha256sum }}
{{- end }}

{{/* Not empty if the upgrade restarts the pods. */}}
{{- define "ottla.restarts" -}}
{{- with include "ottla.live" . | fromJson -}}
  {{- if ne (dig "metadata" "annotations" "checksum/pod" "" .) (include "ottla.podChecksum" $) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* One letter for each pod in order: R if it is ready, S if its container has only started, and otherwise a dash. */}}
{{- define "ottla.podStates" -}}
{{- $name := include "ottla.name" . -}}
{{- range until (int (min (include "ottla.liveReplicas" .) .Values.replicas)) -}}
  {{- $pod := lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) -}}
  {{- $state := "-" -}}
  {{- range dig "status" "containerStatuses" list $pod -}}
    {{- if and (eq .name "ottla") .state.running }}{{ $state = "S" }}{{ end -}}
  {{- end -}}
  {{- range dig "status" "conditions" list $pod -}}
    {{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}{{ $state = "R" }}{{ end -}}
  {{- end -}}
  {{- $state -}}
{{- end -}}
{{- end }}

{{/* Not empty while pods of chart 0.5 or older exist, which read their settings from the ConfigMap. */}}
{{- define "ottla.hasOldPods" -}}
{{- $name := include "ottla.name" . -}}
{{- range until (include "ottla.liveReplicas" . | int) -}}
  {{- with lookup "v1" "Pod" $.Release.Namespace (printf "%s-%d" $name .) -}}
    {{- if not (contains "SERVER_PROPERTIES" (toJson .spec.containers)) }}true{{ end -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* Not empty if no pod serves. Those of an old chart may serve although none is ready. */}}
{{- define "ottla.isDown" -}}
{{- $states := include "ottla.podStates" . -}}
{{- $mayServe := and (contains "S" $states) (include "ottla.hasOldPods" .) (not (include "ottla.isNew" .)) -}}
{{- if and $states (not (contains "R" $states)) (not $mayServe) }}true{{ end -}}
{{- end }}

{{/* The names in `turnOff` of what is on, from (list POD_SPEC SERVER_PROPERTIES). */}}
{{- define "ottla.features" -}}
{{- $spec := toJson (first .) -}}
{{- range $feature, $sign := dict "tls" "/etc/ottla/tls" "users" "/etc/ottla/users" "remoteStorage" "KAFKA_OTTLA_REMOTE_STORAGE"
                                  "external" "\"containerPort\":9094" "schemaRegistry" "\"containerPort\":8081" -}}
  {{- if contains $sign $spec }} {{ $feature }}{{ end -}}
{{- end -}}
{{- if regexMatch "(?m)^authorizer[.]class[.]name=." (last .) }} acls{{ end -}}
{{- if regexMatch "(?m)^log[.](retention[.](ms|minutes|hours)|cleanup[.]policy)=" (last .) }} retention{{ end -}}
{{- end }}

{{/* The keys of `config` that the running release lacks, with spaces between them. */}}
{{- define "ottla.newSettings" -}}
{{- $before := printf "\n%s" (include "ottla.liveProperties" .) -}}
{{- range $key, $_ := .Values.config -}}
  {{- if not (contains (printf "\n%s=" $key) $before) }} {{ $key }}{{ end -}}
{{- end -}}
{{- end }}

{{/*
Fails for a setting that needs more brokers than there are, unless the release already runs that way. `helm template` cannot
know that, so it is exempt: only a real cluster returns a list.
*/}}
{{- define "ottla.guardReplicaCounts" -}}
{{- $replicas := int .Values.replicas -}}
{{- $before := "" -}}
{{- if ge $replicas (include "ottla.liveReplicas" . | int) }}{{ $before = include "ottla.liveProperties" . }}{{ end -}}
{{- range $key, $value := .Values.config -}}
  {{- $harm := "" -}}
  {{- if regexMatch "^(default|offsets.topic|transaction.state.log|share.coordinator.state.topic).replication.factor$" $key -}}
    {{- $harm = "no topic can have that many replicas" -}}
  {{- else if and (gt $replicas 1) (regexMatch "^(min.insync.replicas|(transaction.state.log|share.coordinator.state.topic).min.isr)$" $key) -}}
    {{- $harm = "writes would need all replicas, and fail whenever a pod restarts" -}}
  {{- end -}}
  {{- if and $harm (gt (int $value) $replicas) (not (has (printf "%s=%d" $key (int $value)) (splitList "\n" $before))) -}}
    {{- if lookup "v1" "Pod" $.Release.Namespace "" -}}
      {{- fail (printf "config: %s is %d, but replicas is %d: %s" $key (int $value) $replicas $harm) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* Kubernetes refuses a change of the claims' template, but only after Helm has changed the other objects. */}}
{{- define "ottla.guardVolumes" -}}
{{- with include "ottla.live" . | fromJson -}}
  {{- $claim := first .spec.volumeClaimTemplates -}}
  {{- $id := dig "metadata" "annotations" "ottla/cluster-id" "" $claim -}}
  {{- if and $id (ne $id (include "ottla.clusterId" $)) -}}
    {{- fail (printf "clusterId cannot change: this cluster has %s. Is --reuse-values missing?" $id) -}}
  {{- end -}}
  {{- $class := dig "spec" "storageClassName" "" $claim -}}
  {{- if ne $class ($.Values.persistence.storageClass | default "") -}}
    {{- fail (printf "persistence.storageClass cannot change from %q. Is --reuse-values missing? %s" $class
                     "If the pods never got a volume, uninstall the release, delete its claims, and install it again") -}}
  {{- end -}}
  {{- $size := $claim.spec.resources.requests.storage -}}
  {{- $growth := sub (include "ottla.bytes" $.Values.persistence.size) (include "ottla.bytes" $size) -}}
  {{- if and $growth (not .isDeleted) -}}
    {{- fail (printf "persistence.size cannot change from %s to %s while the StatefulSet exists. %s" $size $.Values.persistence.size
                     "Is --reuse-values missing? If you mean it, follow \"Grow the volumes\" in docs/KUBERNETES.md") -}}
  {{- end -}}
  {{- if and (lt $growth 0) (not (has "size" ($.Values.turnOff | default list))) -}}
    {{- fail (printf "this upgrade lowers persistence.size from %s to %s. %s" $size $.Values.persistence.size
                     "Is --reuse-values missing? If you mean it, add --set 'turnOff={size}'") -}}
  {{- end -}}
{{- end -}}
{{- end }}

{{/* Fails for an upgrade that would cost availability, data or protection. check-hooks.yaml has what only the cluster knows. */}}
{{- define "ottla.guards" -}}
{{- $name := include "ottla.name" . -}}
{{- include "ottla.guardVolumes" . -}}
{{- include "ottla.guardReplicaCounts" . -}}
{{- with include "ottla.live" . | fromJson -}}
  {{- $properties := include "ottla.liveProperties" $ -}}
  {{- $kept := include "ottla.features" (list (include "ottla.pod" $ | fromYaml).spec (include "ottla.properties" $)) -}}
  {{- $lost := list -}}
  {{- range include "ottla.features" (list .spec.template.spec $properties) | splitList " " | compact -}}
    {{- if not (has . (concat (splitList " " $kept) ($.Values.turnOff | default list))) }}{{ $lost = append $lost . }}{{ end -}}
  {{- end -}}
  {{- if $lost -}}
    {{- fail (printf "this upgrade drops the values for %s. Is --reuse-values missing? If you mean it, add --set 'turnOff={%s}'"
                     (join ", " $lost) (join "," $lost)) -}}
  {{- end -}}

  {{- if and (include "ottla.restarts" $) (not $.Values.restartWhileDegraded) -}}
    {{- $states := include "ottla.podStates" $ -}}
    {{- $advice := "wait for that with `kubectl rollout status`, or set restartWhileDegraded=true" -}}
    {{- if .isDeleted -}}
      {{- $advice = "first bring the StatefulSet back, with the release's own chart and --reuse-values, or set restartWhileDegraded=true" -}}
    {{- end -}}
    {{- if regexMatch "[^R]R" $states -}}
      {{- fail (printf "this upgrade would restart a pod while %s-%d is not ready: %s" $name (regexFind "^R*" $states | len) $advice) -}}
    {{- end -}}
    {{- if and (regexMatch "^R+$" $states) (lt (int .status.updatedReplicas) (len $states)) -}}
      {{- fail (printf "this upgrade would restart a pod before the last update has ended: %s" $advice) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
