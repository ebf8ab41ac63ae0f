{{- if .Values.placementRecords.enabled }}
{{- $name := printf "%s-placement-records" (include "affinity-webhook.fullname" .) -}}
# Placement records are stored in immutable ConfigMaps, each for many Pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # The leader stores placement records in the server's namespace, and deletes old ones. An admission policy
  # restricts the writes to those ConfigMaps.
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - create
      - delete
      - list
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ $name }}
subjects:
  - kind: ServiceAccount
    name: {{ include "affinity-webhook.fullname" . }}
    namespace: {{ .Release.Namespace }}
---
# RBAC cannot restrict create to a name, and the server's own configuration is in the same namespace.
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
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, DELETE]
        resources: [configmaps]
        scope: Namespaced
  matchConditions:
    - name: by-the-server
      expression: {{ include "affinity-webhook.byTheServer" . }}
  validations:
    - expression: "(object != null ? object : oldObject).metadata.name.matches('^placements-[a-z0-9]{5}$')"
      reason: Forbidden
      message: the affinity webhook may create and delete only the ConfigMaps that hold its placement records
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
{{- end }}
