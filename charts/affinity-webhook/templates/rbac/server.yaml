{{- $name := include "affinity-webhook.fullname" . -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # The policy snapshot, and what is read live before a denial. A class in use is held
  # by a finalizer: an admission policy confines what is patched to that.
  - apiGroups:
      - cozystack.io
    resources:
      - affinityclasses
    verbs:
      - list
      - patch
      - watch
  - apiGroups:
      - cozystack.io
    resources:
      - affinityexemptions
    verbs:
      - list
      - watch
  # Which classes each tenant may use, and what is read live before a denial.
  - apiGroups:
      - apps.cozystack.io
    resources:
      - tenants
    verbs:
      - get
      - list
      - watch
  # What the elected replica observed.
  - apiGroups:
      - cozystack.io
    resources:
      - affinityclasses/status
      - affinityexemptions/status
    verbs:
      - patch
  # What the people of a namespace are told of what holds there, by the elected replica.
  - apiGroups:
      - cozystack.io
    resources:
      - namespaceaffinities
    verbs:
      - create
      - delete
      - list
      - patch
  # Of a namespace the labels say whether it is governed, and a tenant's, and so
  # whether its ServiceAccounts can be exempt.
  - apiGroups:
      - ""
    resources:
      - namespaces
    verbs:
      - get
      - list
      - watch
  # The nodes of a class are counted in its status. Nodes and placed Pods are held
  # against what a Pod requires of its neighbours, and are listed live before a denial;
  # previews of dry runs read them too.
  - apiGroups:
      - ""
    resources:
      - nodes
      - pods
    verbs:
      - list
      - watch
  # Where lineage ends: from the cache, and live before a denial. The parts of an
  # application are patched to have them follow its class: a webhook configuration
  # confines that to one annotation.
  - apiGroups:
      - helm.toolkit.fluxcd.io
    resources:
      - helmreleases
    verbs:
      - get
      - list
      - patch
      - watch
  {{- with .Values.valuesFrom }}
  # The class of a release that names none by itself, in what it takes values from.
  - apiGroups:
      - ""
    resources:
      {{- range . }}
      - {{ lower . }}s
      {{- end }}
    verbs:
      - get
  {{- end }}
  # Denials, told to those who never see an API warning, and changes of a class. An Event
  # that repeats is patched.
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - create
      - patch
  {{- if .Values.previews.enabled }}
  # Where volumes are, and which nodes reach them: a preview of a Pod with a claim.
  - apiGroups:
      - ""
    resources:
      - persistentvolumeclaims
      - persistentvolumes
    verbs:
      - list
      - watch
  - apiGroups:
      - storage.k8s.io
    resources:
      - csidrivers
      - csinodes
      - csistoragecapacities
      - storageclasses
      - volumeattachments
    verbs:
      - list
      - watch
  # Whether who tries a Pod may see nodes and Pods, and so be shown a whole preview.
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  {{- end }}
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
    name: {{ $name }}
    namespace: {{ .Release.Namespace }}
