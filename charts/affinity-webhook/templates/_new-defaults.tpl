{{/*
Stops the upgrade that replaces the defaults of 0.15.0, if that would change the server's rules. The harm would show only
when a workload next restarts. helm upgrade --reuse-values carries those defaults through 0.16.0 and 0.17.0. So this check
and the annotation affinity-webhook/standard-mode can go only after a release whose schema rejects failStaticReplay.

The admin lets the upgrade go on by choosing platformNamespaces.mode. A mode that the installed server already has is
no such choice, because Helm keeps it. For example, the values-cozystack.yaml of 0.15.0 sets one.
*/}}
{{- define "affinity-webhook.checkNewDefaults" -}}
{{- $installed := lookup "apps/v1" "Deployment" .Release.Namespace (include "affinity-webhook.fullname" .) }}
{{- $hadNewDefaults := dig "metadata" "annotations" "affinity-webhook/standard-mode" "" $installed }}
{{- $leavesOldDefaults := and (eq $hadNewDefaults "false") (eq (include "affinity-webhook.hasNewDefaults" .) "true") }}
{{- if $leavesOldDefaults }}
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
{{- else if and (eq $allMode "standard") (not (has "--platform-all=standard" $args)) }}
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
  "\n\nFix each workload that would be denied. Unless its reason is ClassReserved, you can instead label its namespace affinity.cozystack.io/enforce=warn.\n" }}
{{- end }}

{{- /* A server that is in warn mode already cannot take the first of two steps, because that mode is no choice. */}}
{{- $upgrade := "\n\n    make install HELM_FLAGS='--set %s'\n" }}
{{- $isReady := include "affinity-webhook.injectsEverywhere" (dict "root" . "args" $args) }}
{{- if and (eq $allMode "standard") $isReady }}
{{- $text = print $text "\nThen upgrade:" (printf $upgrade "platformNamespaces.mode=standard") }}
{{- else if and (eq $allMode "standard") (not $platform.labelKey) (not (has "--platform-all=warn" $args)) }}
{{- $text = print $text "\nThen upgrade in two steps, so that old and new replicas deny no valid Pod:" (printf $upgrade "platformNamespaces.mode=warn")
  "\nWait until the old Pods are gone, and run:" (printf $upgrade "platformNamespaces.mode=standard") }}
{{- end }}
{{- $text = print $text "\nTo keep the present rules, which you can change in a later upgrade, run:" (printf $upgrade (join "," $keep))
  "\n" (include "affinity-webhook.upgradeHint" .) }}
{{- fail $text }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Returns "false" after helm upgrade --reuse-values, which keeps the defaults of 0.15.0, and otherwise "true". Only those
defaults have failStaticReplay. The new defaults then arrive with a later upgrade, which needs the check too.
*/}}
{{- define "affinity-webhook.hasNewDefaults" -}}
{{- ne (toString .Values.failStaticReplay) "auto" }}
{{- end }}

{{/* Follows each make install command that the chart prints. */}}
{{- define "affinity-webhook.upgradeHint" -}}
Also pass the REPOSITORY and INSTALL_NAMESPACE that you used before. make install keeps your values.
With a published chart, pass the --set flag to helm upgrade --reset-then-reuse-values instead.
Do not run helm upgrade on the chart of a checkout, because that keeps the old image.
{{- end }}
