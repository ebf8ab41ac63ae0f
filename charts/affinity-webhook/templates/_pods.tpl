{{/* Which Pods the webhooks receive. */}}

{{/*
Skips mirror Pods. The static Pod already runs, so a denial would only hide it. Anyone can write
the annotation, so it counts only when a node creates the Pod.
*/}}
{{- define "affinity-webhook.notAMirror" -}}
- name: not-a-mirror-pod-made-by-a-node
  expression: >-
    !(request.operation == 'CREATE' && has(object.metadata.annotations)
    && 'kubernetes.io/config.mirror' in object.metadata.annotations
    && has(request.userInfo.groups)
    && 'system:nodes' in request.userInfo.groups)
{{- end }}

{{/*
Matches a new Pod, and an update that removes the last scheduling gate, changes the binary-affinity
annotation or changes the tolerations. A new toleration may open the nodes of an exclusive class.
*/}}
{{- define "affinity-webhook.finalPod" -}}
{{ include "affinity-webhook.notAMirror" . }}
- name: created-or-ungated-or-binary-changed
  expression: >-
    request.operation == 'CREATE'
    || (has(oldObject.spec.schedulingGates) && oldObject.spec.schedulingGates.size() > 0
    && (!has(object.spec.schedulingGates) || object.spec.schedulingGates.size() == 0))
    || object.metadata.?annotations[?'affinity.cozystack.io/binary'] != oldObject.metadata.?annotations[?'affinity.cozystack.io/binary']
    || object.spec.?tolerations != oldObject.spec.?tolerations
{{- end }}
