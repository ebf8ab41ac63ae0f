{{/*
What an upgrade reads from the running installation, and the changes that it refuses. lookup finds
nothing offline (helm template, Argo CD).

Turning failStatic on or off changes several objects, and not all at once. Helm updates the webhooks before the
policies, and deletes the ConfigMap before its policy. The API server loads policies up to a second late, and a
stuck rollout can leave old replicas running. For a while, the webhooks and the policy may therefore disagree
about which of them validates an unmarked Pod. The chart avoids that problem by having every Pod marked during
the change:

- In deny mode, a replica marks Pods even if it runs without failStatic. The mark includes a label, so the
  policy's objectSelector skips the Pod before the API server looks for the ConfigMap.
- If some Pods would not be marked, the chart refuses to change failStatic.
- When a chart value takes a namespace out of deny, its Pods stop being marked while the old policy binding
  still selects them. The policy therefore also reads its scope from the ConfigMap, which Helm updates first.
- Nothing validates such an unmarked Pod until the validating webhook has changed too. With "reservedNodes.mode:
  deny", the entry reserved-nodes-platform-deny keeps it off the reserved nodes in the meantime.
- The API server stops watching ConfigMaps when the last policy that reads one is deleted, and does not resume
  until it restarts. A policy that is installed later would therefore see stale data. To keep the watch running,
  the chart leaves behind a policy that reads a ConfigMap and matches no request (policy/configmap-watch.yaml).

These measures work only if a replica of the server responds while the API server loads the changed policies,
which takes up to a second.
*/}}

{{/*
The server's Pods that serve or may still start, as a JSON list of name, args, marksPods, reservesNodes, certificateSecret
and certificateChecksum. A terminating Pod counts, because it still answers on open connections.
*/}}
{{- define "affinity-webhook.installedReplicas" -}}
{{- $selector := include "affinity-webhook.selectorLabels" . | fromYaml }}
{{- $replicas := list }}
{{- range (lookup "v1" "Pod" .Release.Namespace "").items }}
{{- $labels := pick (.metadata.labels | default dict) "app.kubernetes.io/name" "app.kubernetes.io/instance" }}
{{- $finished := has .status.phase (list "Succeeded" "Failed") }}
{{- if and (deepEqual $labels $selector) (not $finished) }}
{{- $annotations := .metadata.annotations | default dict }}
{{- $secret := "" }}
{{- range .spec.volumes }}{{ if eq .name "certs" }}{{ $secret = .secret.secretName }}{{ end }}{{ end }}
{{- $args := list }}
{{- range .spec.containers }}{{ $args = concat $args (.args | default list) }}{{ end }}
{{- $replicas = append $replicas (dict "name" .metadata.name "args" $args "reservesNodes" (hasKey $annotations "affinity-webhook/reserves-nodes")
  "marksPods" (hasKey $annotations "affinity-webhook/marks-pods")
  "certificateSecret" $secret "certificateChecksum" (get $annotations "checksum/certificate")) }}
{{- end }}
{{- end }}
{{- toJson $replicas }}
{{- end }}

{{/*
Fails if this upgrade turns failStatic on or off while some Pod would not be marked. The webhooks and the
policy never change at the same instant, and in between an unmarked Pod is either not validated or denied.
*/}}
{{- define "affinity-webhook.checkFailStaticChange" -}}
{{- with lookup "apps/v1" "Deployment" .Release.Namespace (include "affinity-webhook.fullname" .) }}
{{- $args := list }}
{{- range .spec.template.spec.containers }}{{ $args = concat $args (.args | default list) }}{{ end }}
{{- $wasOn := contains " --fail-static=" (join " " $args) }}
{{- $on := not (not $.Values.failStatic) }}
{{- if ne $on $wasOn }}
{{- range include "affinity-webhook.installedReplicas" $ | fromJsonArray }}
{{- if not .marksPods }}
{{- fail (printf "failStatic cannot change while Pod %s of an older release runs. Take two steps: first upgrade with failStatic=%t and wait until the old Pods are gone, then upgrade with failStatic=%t" .name $wasOn $on) }}
{{- end }}
{{- end }}
{{- if and $on (has "--pod-labels=false" $args) }}
{{- fail "failStatic cannot be turned on while server.podLabels=false lets Pods skip the mutating webhook. Take two steps: first upgrade with failStatic=false,server.podLabels=true, then with failStatic=true,server.podLabels=false" }}
{{- end }}
{{- if and $wasOn (not (include "affinity-webhook.labelsPods" $)) }}
{{- fail "failStatic cannot be turned off while server.podLabels=false lets Pods skip the mutating webhook. Take two steps: first upgrade with failStatic=false,server.podLabels=true, then with server.podLabels=false" }}
{{- end }}
{{- if and $on (not .status.readyReplicas) }}
{{- fail "failStatic cannot be turned on while no replica of the server is ready: Pods would not be validated until the API server has loaded the policy. Take two steps: first repair the server with failStatic=false, then upgrade with failStatic=true" }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Fails if this upgrade adds a webhook entry that fails closed, and a running replica would make it reject
valid Pods. A replica of release 0.5.0 lacks the paths of reservedNodes. A replica that does not govern all
namespaces would not inject their classes, and a new replica would then deny their Pods.
*/}}
{{- define "affinity-webhook.checkClusterWideChange" -}}
{{- $reserves := eq (include "affinity-webhook.reservedNodesMode" .) "deny" }}
{{- $deniesAll := eq (include "affinity-webhook.allMode" .) "deny" }}
{{- if or $reserves $deniesAll }}
{{- range include "affinity-webhook.installedReplicas" . | fromJsonArray }}
{{- if and $reserves (not .reservesNodes) }}
{{- fail (printf "reservedNodes.mode cannot be deny while Pod %s of an older release runs. Take two steps: first upgrade with reservedNodes.mode=warn and wait until the old Pods are gone, then upgrade with reservedNodes.mode=deny" .name) }}
{{- end }}
{{- $governsAll := contains " --platform-all=" (join " " .args) }}
{{- $injects := or (has "--platform-inject" .args) (not $.Values.platformNamespaces.inject) }}
{{- if and $deniesAll (not (and $governsAll $injects)) }}
{{- fail (printf "platformNamespaces.all cannot be in deny mode while Pod %s runs with other settings. Upgrade with platformNamespaces.mode=warn. If you want every namespace in deny mode, wait until the old Pods are gone, and then upgrade with platformNamespaces.mode=deny" .name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Fails if cert-manager would take over the caBundle while a replica serves a certificate from another
Secret, whose CA it does not inject. Without the leader's Lease no replica has ever run, so a first
installation that did not start can change its provider directly.
*/}}
{{- define "affinity-webhook.checkSwitchToCertManager" -}}
{{- $secret := include "affinity-webhook.certificateSecret" . }}
{{- range include "affinity-webhook.installedReplicas" . | fromJsonArray }}
{{- if and $.Release.IsUpgrade (ne .certificateSecret $secret) (lookup "coordination.k8s.io/v1" "Lease" $.Release.Namespace "affinity-webhook.cozystack.io") }}
{{- fail (printf "certificates.provider cannot be cert-manager while Pod %s serves another certificate, which the API server would stop trusting. Take two steps: first serve cert-manager's Secret %s with certificates.provider=existing and wait until the old Pods are gone, then upgrade with certificates.provider=cert-manager. docs/install/certificates.md has the commands" .name $secret) }}
{{- end }}
{{- end }}
{{- end }}
