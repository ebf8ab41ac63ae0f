{{/*
Stops an upgrade from 0.15.0 in which the new defaults would change the server's rules. The harm would show only when a
workload next restarts. Delete this check and the annotation affinity-webhook/standard-mode in the release after 0.16.0.

The admin lets the upgrade go on by choosing platformNamespaces.mode. A mode that the installed server already has is
no such choice, because Helm keeps it. For example, the values-cozystack.yaml of 0.15.0 sets one.
*/}}
{{- define "affinity-webhook.checkNewDefaults" -}}
{{- $installed := lookup "apps/v1" "Deployment" .Release.Namespace (include "affinity-webhook.fullname" .) }}
{{- if and $installed.spec (not (dig "annotations" "affinity-webhook/standard-mode" "" $installed.metadata)) }}
{{- $args := list }}
{{- range $installed.spec.template.spec.containers }}{{ $args = concat $args (.args | default list) }}{{ end }}
{{- $joined := join " " $args }}

{{- /* The flags that the upgrade would add, and the values that leave each out. */}}
{{- $platform := .Values.platformNamespaces }}
{{- $allMode := include "affinity-webhook.allMode" . }}
{{- $added := list }}
{{- $keep := list }}
{{- if and $allMode (not (contains "--platform-all=" $joined)) }}
{{- $added = append $added (print "--platform-all=" $allMode) }}
{{- $keep = append $keep "platformNamespaces.all=false" }}
{{- else if eq $allMode "standard" }}
{{- $added = append $added "--platform-all=standard" }}
{{- $mode := regexFind "--platform-(mode|all)=[a-z]+" $joined | splitList "=" | last }}
{{- $keep = append $keep (print "platformNamespaces.mode=" $mode) }}
{{- end }}
{{- if and (include "affinity-webhook.injectsByPlatform" .) (not (has "--platform-inject" $args)) }}
{{- $added = append $added "--platform-inject" }}
{{- $keep = append $keep "platformNamespaces.inject=false" }}
{{- end }}
{{- $reservedMode := include "affinity-webhook.reservedNodesMode" . }}
{{- if and $reservedMode (not (contains "--reserved-nodes=" $joined)) }}
{{- $added = append $added (print "--reserved-nodes=" $reservedMode) }}
{{- $keep = append $keep "reservedNodes.mode=off" }}
{{- end }}
{{- $startsWaiting := and (include "affinity-webhook.waitingNamespaces" .) (not (has "--wait-for-server" $args)) }}
{{- if $startsWaiting }}{{ $keep = append $keep "waitForServer=false" }}{{ end }}

{{- $isInstalled := or (has (print "--platform-mode=" $platform.mode) $args) (has (print "--platform-all=" $platform.mode) $args) }}
{{- $isChosen := and $platform.mode (not $isInstalled) }}
{{- if and $keep (not $isChosen) }}
{{- $text := "the chart's defaults have changed, so this upgrade would change the server's rules. Nothing was upgraded.\n" }}
{{- with $added }}
{{- $text = print $text "\nSome running workloads may then be unable to restart. List them with the new affinityctl:\n\n    affinityctl status " (join " " .)
  "\n\nFix each workload that would be denied, or label its namespace affinity.cozystack.io/enforce=warn.\n" }}
{{- end }}

{{- $upgrade := "\n\n    make install HELM_FLAGS='--set %s'\n" }}
{{- $isReady := include "affinity-webhook.injectsEverywhere" (dict "root" . "args" $args) }}
{{- if and (eq $allMode "standard") $isReady }}
{{- $text = print $text "\nThen upgrade:" (printf $upgrade "platformNamespaces.mode=standard") }}
{{- else if and (eq $allMode "standard") (not $platform.labelKey) }}
{{- $text = print $text "\nThen upgrade in two steps, so that old and new replicas deny no valid Pod:" (printf $upgrade "platformNamespaces.mode=warn")
  "\nWait until the old Pods are gone, and run:" (printf $upgrade "platformNamespaces.mode=standard") }}
{{- end }}
{{- $text = print $text "\nTo keep the present rules, which you can change in a later upgrade, run:" (printf $upgrade (join "," $keep))
  "\nAlso pass the REPOSITORY and HELM_FLAGS that you used before. With a published chart, add the --set flag to your helm upgrade."
  "\nDo not run helm upgrade on the chart of a checkout, because that keeps the old image." }}
{{- fail $text }}
{{- end }}
{{- end }}
{{- end }}
