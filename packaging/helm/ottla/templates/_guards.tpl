{{/* What an upgrade would do to the running release. Without access to Kubernetes (`helm template`), all of these are empty. */}}

{{- define "ottla.podChecksum" -}}
{{ include "ottla.pod" . | trim | sha256sum }}
{{- end }}

{{/* Not empty if the upgrade restarts the pods. */}}
{{- define "ottla.restarts" -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ottla.name" .) -}}
  {{- if ne (dig "metadata" "annotations" "checksum/pod" "" .) (include "ottla.podChecksum" $) }}true{{ end -}}
{{- end -}}
{{- end }}

{{/* One letter for each pod in order: R if it is ready, S if its container has only started, and otherwise a dash. */}}
{{- define "ottla.podStates" -}}
{{- $name := include "ottla.name" . -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
{{- range until (int (min (dig "spec" "replicas" 0 $live) .Values.replicas)) -}}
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
{{- range until (int (dig "spec" "replicas" 0 (lookup "apps/v1" "StatefulSet" .Release.Namespace $name))) -}}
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

{{/* Fails for an upgrade that would cost availability, data or protection. check-hooks.yaml has what only the cluster knows. */}}
{{- define "ottla.guards" -}}
{{- $name := include "ottla.name" . -}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name -}}
  {{- $id := dig "metadata" "annotations" "ottla/cluster-id" "" (first .spec.volumeClaimTemplates) -}}
  {{- if ne $id (include "ottla.clusterId" $) -}}
    {{- fail (printf "clusterId cannot change: this cluster has %s. Is --reuse-values missing?" $id) -}}
  {{- end -}}
  {{- $class := dig "spec" "storageClassName" "" (first .spec.volumeClaimTemplates) -}}
  {{- if ne $class ($.Values.persistence.storageClass | default "") -}}
    {{- fail (printf "persistence.storageClass cannot change from %q. Is --reuse-values missing? %s" $class
                     "If the pods never got a volume, uninstall the release, delete its claims, and install it again") -}}
  {{- end -}}

  {{- $properties := dig "data" "server.properties" "" (lookup "v1" "ConfigMap" $.Release.Namespace $name) -}}
  {{- range (first .spec.template.spec.containers).env -}}
    {{- if eq .name "SERVER_PROPERTIES" }}{{ $properties = .value }}{{ end -}}
  {{- end -}}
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
    {{- if regexMatch "[^R]R" $states -}}
      {{- fail (printf "this upgrade would restart a pod while %s-%d is not ready: %s" $name (regexFind "^R*" $states | len) $advice) -}}
    {{- end -}}
    {{- if and (regexMatch "^R+$" $states) (lt (int .status.updatedReplicas) (len $states)) -}}
      {{- fail (printf "this upgrade would restart a pod before the last update has ended: %s" $advice) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end }}
