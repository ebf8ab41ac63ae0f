{{- if include "affinity-webhook.replays" . }}
{{- /*
The AffinityReplay kind, and who may write it. The objects are derived data, so the CRD is installed and
removed with the policies, whatever crds.install says. No stale decision then outlives them.

An admission policy takes its parameter from the Pod's namespace, where a tenant may have every RBAC
permission. So a policy limits writes to the server. Anyone may delete an object and remove its
finalizers, because the replay ignores one that is being deleted.
*/}}
{{- $name := printf "%s-fail-static-replay-writer" (include "affinity-webhook.fullname" .) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [cozystack.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [affinityreplays]
        scope: Namespaced
  validations:
    - expression: >-
        {{ include "affinity-webhook.byTheServer" . }}
        || (oldObject != null && has(oldObject.metadata.deletionTimestamp))
      reason: Forbidden
      message: only the affinity webhook may write an AffinityReplay
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  policyName: {{ $name }}
  validationActions:
    - Deny
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: affinityreplays.cozystack.io
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
spec:
  group: cozystack.io
  names:
    kind: AffinityReplay
    listKind: AffinityReplayList
    plural: affinityreplays
    singular: affinityreplay
  scope: Namespaced
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          description: >-
            AffinityReplay holds the admission decisions that the API server replays in a namespace while the
            affinity webhook is down. Only the webhook writes it. Use affinityctl status to see what it covers.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: self.metadata.name == 'decisions'
              message: the name must be decisions
          properties:
            spec:
              description: The decisions, in a format that is internal to the webhook.
              type: object
              x-kubernetes-preserve-unknown-fields: true
              x-kubernetes-map-type: atomic
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # The leader publishes the decisions that the API server replays while the server is down.
  - apiGroups: [cozystack.io]
    resources: [affinityreplays]
    verbs: [create, delete, get, list, update]
  # A leader of 0.8.0 reads the replay policies. Without this rule, it would publish fewer decisions during an upgrade.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingadmissionpolicies, validatingadmissionpolicies]
    resourceNames: [{{ include "affinity-webhook.fullname" . }}-fail-static-replay]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "affinity-webhook.fullname" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
