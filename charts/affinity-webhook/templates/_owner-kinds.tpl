{{/* The kinds that the server may read to follow a Pod's owners, as YAML lists of {group, resources}. */}}

{{/* The built-in kinds that have a Pod template. */}}
{{- define "affinity-webhook.workloadKinds" -}}
- {group: "", resources: [replicationcontrollers]}
- {group: apps, resources: [daemonsets, deployments, replicasets, statefulsets]}
- {group: batch, resources: [cronjobs, jobs]}
{{- end }}

{{/*
The kinds from the values. The schema rejects Secrets and wildcards too; this check also holds
when schema validation is skipped.
*/}}
{{- define "affinity-webhook.configuredOwnerKinds" -}}
{{- $kinds := list }}
{{- range $value := list "ownerKinds" "extraOwnerKinds" }}
{{- range $i, $entry := get $.Values $value | default list }}
{{- if or (has "secrets" $entry.resources) (contains "*" (toJson $entry)) }}
{{- fail (printf "%s[%d] must not name secrets or a wildcard" $value $i) }}
{{- end }}
{{- $kinds = append $kinds $entry }}
{{- end }}
{{- end }}
{{- toYaml $kinds }}
{{- end }}

{{/* All owner kinds, one entry per API group. The built-in kinds are included whatever the values are. */}}
{{- define "affinity-webhook.ownerKinds" -}}
{{- $groups := dict "" (list "persistentvolumeclaims" "pods" "services") "networking.k8s.io" (list "ingresses") }}
{{- range concat (include "affinity-webhook.workloadKinds" . | fromYamlArray) (include "affinity-webhook.configuredOwnerKinds" . | fromYamlArray) }}
{{- $_ := set $groups .group (concat (get $groups .group | default list) .resources | uniq) }}
{{- end }}
{{- range $group, $resources := $groups }}
- {{ dict "group" $group "resources" $resources | toJson }}
{{- end }}
{{- end }}
