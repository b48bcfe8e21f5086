{{/* What runs before an upgrade. Without access to Kubernetes (`helm template`), all of these are empty. */}}

{{/* The release's StatefulSet as JSON, also if it has been deleted. It is read once, so all templates see the same one. */}}
{{- define "ottla.live" -}}
{{- if not (hasKey . "ottlaLive") -}}
  {{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "ottla.name" .) -}}
  {{- if and (not $live) .Release.IsUpgrade }}{{ $live = include "ottla.deletedStatefulSet" . | fromJson }}{{ end -}}
  {{- $_ := set . "ottlaLive" (toJson ($live | default dict)) -}}
{{- end -}}
{{- .ottlaLive -}}
{{- end }}

{{/*
The StatefulSet that was deleted, as it is to grow the volumes, with `isDeleted`. statefulset.yaml keeps a copy of it. Chart 0.5
kept none, so there the last pod and the first claim stand in for the templates, and the claims count the replicas.
*/}}
{{- define "ottla.deletedStatefulSet" -}}
{{- $name := include "ottla.name" . -}}
{{- $claims := include "ottla.numbered" (list . "PersistentVolumeClaim" (printf "data-%s" $name)) | fromJson -}}
{{- $pods := include "ottla.numbered" (list . "Pod" $name) | fromJson -}}
{{- $live := dict -}}
{{- if or $claims.items $pods.items -}}
  {{- $pod := last $pods.items | default dict -}}
  {{- $live = lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-statefulset" $name) | dig "data" "json" "{}" | fromJson -}}
  {{- if and (not $live) $claims.items -}}
    {{- $claim := first $claims.items -}}
    {{- /* A claim also names a class that it got by default, but then no client has written that field. */ -}}
    {{- if not (or .Values.persistence.storageClass (contains "f:storageClassName" (toJson $claim.metadata.managedFields))) -}}
      {{- $_ := unset $claim.spec "storageClassName" -}}
    {{- end -}}
    {{- $live = dict "spec" (dict "replicas" $claims.end "template" $pod "volumeClaimTemplates" (list $claim)) -}}
  {{- end -}}
  {{- if $live -}}
    {{- $updated := 0 -}}
    {{- range $pods.items -}}
      {{- if eq (dig "metadata" "labels" "controller-revision-hash" "" .) (dig "metadata" "labels" "controller-revision-hash" "" $pod) -}}
        {{- $updated = add1 $updated -}}
      {{- end -}}
    {{- end -}}
    {{- $_ := set $live.spec "replicas" (max $live.spec.replicas $pods.end) -}}
    {{- $_ := merge $live (dict "isDeleted" true "status" (dict "updatedReplicas" $updated)) -}}
  {{- end -}}
{{- end -}}
{{- toJson $live -}}
{{- end }}

{{/* From (list ROOT KIND PREFIX), as JSON: the `items` named PREFIX-N in the order of N, and the highest N plus 1 as `end`. */}}
{{- define "ottla.numbered" -}}
{{- $root := first . -}}
{{- $prefix := printf "%s-" (last .) -}}
{{- $found := dict -}}
{{- $end := 0 -}}
{{- range (lookup "v1" (index . 1) $root.Release.Namespace "").items -}}
  {{- if regexMatch (printf "^%s[0-9]+$" $prefix) .metadata.name -}}
    {{- $ordinal := trimPrefix $prefix .metadata.name | atoi -}}
    {{- $_ := set $found (printf "%09d" $ordinal) . -}}
    {{- $end = max $end (add1 $ordinal) -}}
  {{- end -}}
{{- end -}}
{{- $items := list -}}
{{- range $found }}{{ $items = append $items . }}{{ end -}}
{{- dict "items" $items "end" $end | toJson -}}
{{- end }}

{{- define "ottla.liveReplicas" -}}
{{ include "ottla.live" . | fromJson | dig "spec" "replicas" 0 | int }}
{{- end }}

{{/* Pods of chart 0.5 have their settings in the ConfigMap. */}}
{{- define "ottla.liveProperties" -}}
{{- with include "ottla.live" . | fromJson -}}
  {{- $properties := dig "data" "server.properties" "" (lookup "v1" "ConfigMap" $.Release.Namespace (include "ottla.name" $)) -}}
  {{- range dig "spec" "template" "spec" "containers" list . -}}
    {{- range .env -}}
      {{- if eq .name "SERVER_PROPERTIES" }}{{ $properties = .value }}{{ end -}}
    {{- end -}}
  {{- end -}}
  {{- $properties -}}
{{- end -}}
{{- end }}
