{{/* Which Pods the mutating webhook receives. */}}

{{/*
Returns "true" if the server labels Pods. A missing value, as after helm upgrade --reuse-values,
counts as true.
*/}}
{{- define "affinity-webhook.labelsPods" -}}
{{- if not (has "false" (list (toString .Values.podLabels) (toString .Values.server.podLabels))) }}true{{ end }}
{{- end }}

{{/* Returns "true" if the mutating webhook receives every Pod of a scope. Takes root and scope. */}}
{{- define "affinity-webhook.mutatesAllPods" -}}
{{- if or (include "affinity-webhook.labelsPods" .root) (and .root.Values.failStatic .scope.enforces) }}true{{ end }}
{{- end }}

{{/* Returns a rendered namespaceSelector with more requirements. Takes the selector, then the requirements. */}}
{{- define "affinity-webhook.narrowed" -}}
{{- dict "matchExpressions" (concat (first . | fromYaml).matchExpressions (rest .)) | toYaml }}
{{- end }}

{{/*
The webhook entries that mutate the Pods of one scope. Takes root and scope.

Without Pod labels, only injected namespaces and Pods with binary affinity need the webhook. A
selector has no OR, so each case has its own entry. A Pod with binary affinity in a namespace that
the platform injects matches two entries, which is harmless: the second call changes nothing.

Every entry is reinvoked if a later mutator changes the Pod, so the class is added again if that
mutator replaced the node selector or the affinity.
*/}}
{{- define "affinity-webhook.mutatePod" -}}
{{- $root := .root }}
{{- $scope := .scope }}
{{- $entries := list (dict "suffix" "" "selector" $scope.selector) }}
{{- if not (include "affinity-webhook.mutatesAllPods" .) }}
{{- $key := "affinity.cozystack.io/inject" }}
{{- $entries = list
  (dict "suffix" "-inject" "selector" (include "affinity-webhook.narrowed" (list $scope.selector (dict "key" $key "operator" "In" "values" (list "true")))))
  (dict "suffix" "-binary" "selector" (include "affinity-webhook.narrowed" (list $scope.selector (dict "key" $key "operator" "NotIn" "values" (list "true"))))
    "only" (dict "name" "binary-affinity" "expression" (include "affinity-webhook.hasBinaryAffinity" $root))) }}
{{- if $root.Values.platformNamespaces.inject }}
{{- $platform := include "affinity-webhook.platformLabel" $root | fromYamlArray | first }}
{{- $entries = append $entries (dict "suffix" "-inject-by-platform"
  "selector" (include "affinity-webhook.narrowed" (list $scope.selector $platform (dict "key" $key "operator" "DoesNotExist")))) }}
{{- end }}
{{- end }}
{{- $rules := list (dict "apiGroups" (list "") "apiVersions" (list "v1") "operations" (list "CREATE") "resources" (list "pods") "scope" "Namespaced") }}
{{- range $entries }}
{{ include "affinity-webhook.entry" (dict "root" $root "name" (print "mutate-pod" $scope.name .suffix) "path" (print "/mutate-pod" $scope.path)
  "rules" $rules "selector" .selector "conditions" (include "affinity-webhook.notAMirror" $root) "only" .only
  "onFailure" (ternary "Fail" "Ignore" (and $scope.enforces (not $root.Values.failStatic)))) }}
  reinvocationPolicy: IfNeeded
{{- end }}
{{- end }}
