{{- $name := include "affinity-webhook.fullname" . -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $name }}
  labels:
    {{- include "affinity-webhook.labels" . | nindent 4 }}
rules:
  # Classes and exemptions are cached, and listed again before a denial. An admission policy
  # restricts the patch to the finalizer that protects a class in use.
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
  # The classes that each tenant may use: cached, and read again before a denial.
  - apiGroups:
      - apps.cozystack.io
    resources:
      - tenants
    verbs:
      - get
      - list
      - watch
  # The leader writes status.
  - apiGroups:
      - cozystack.io
    resources:
      - affinityclasses/status
      - affinityexemptions/status
    verbs:
      - patch
  # The leader publishes the effective policy of each governed namespace.
  - apiGroups:
      - cozystack.io
    resources:
      - namespaceaffinities
    verbs:
      - create
      - delete
      - list
      - patch
  # A namespace's labels determine whether it is governed and whether it belongs to a tenant,
  # which decides whether its ServiceAccounts can be exempt.
  - apiGroups:
      - ""
    resources:
      - namespaces
    verbs:
      - get
      - list
      - watch
  # For the node counts in class status, binary-affinity checks and previews. They are listed
  # again before a binary-affinity denial.
  - apiGroups:
      - ""
    resources:
      - nodes
      - pods
    verbs:
      - list
      - watch
  # A Pod's lineage ends at a HelmRelease: cached, and read again before a denial. The leader
  # patches child releases so that they follow their parent's class. The release-touch webhook
  # restricts that patch to one annotation.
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
  # To find a class name in a HelmRelease's spec.valuesFrom.
  - apiGroups:
      - ""
    resources:
      {{- range . }}
      - {{ lower . }}s
      {{- end }}
    verbs:
      - get
  {{- end }}
  # Events report class changes, and denials that users would not otherwise see. A repeated
  # Event is patched.
  - apiGroups:
      - ""
    resources:
      - events
    verbs:
      - create
      - patch
  # The leader lists the workloads of a ready HelmRelease, to report templates that violate its class.
  {{- range include "affinity-webhook.workloadKinds" . | fromYamlArray }}
  - apiGroups:
      - {{ .group | quote }}
    resources:
      {{- without .resources "jobs" | toYaml | nindent 6 }}
    verbs:
      - list
  {{- end }}
  # A RuntimeClass adds a node selector and tolerations to the Pods of a template.
  - apiGroups:
      - node.k8s.io
    resources:
      - runtimeclasses
    verbs:
      - list
      - watch
  {{- if include "affinity-webhook.publishesSettings" . }}
  # The published settings list the kinds that the server may read as owners.
  - apiGroups:
      - authorization.k8s.io
    resources:
      - selfsubjectrulesreviews
    verbs:
      - create
  {{- end }}
  {{- if .Values.previews.enabled }}
  # For the default resource requests and the priority of a previewed Pod.
  - apiGroups:
      - ""
    resources:
      - limitranges
    verbs:
      - list
      - watch
  - apiGroups:
      - scheduling.k8s.io
    resources:
      - priorityclasses
    verbs:
      - list
      - watch
  # For previews of Pods that use volumes, and to warn about a bound volume outside a class.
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
  # To check whether the user of a dry run may see node and Pod names in a preview.
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  {{- else }}
  # To warn about a bound volume outside a class. Without previews, volumes are not cached.
  - apiGroups:
      - ""
    resources:
      - persistentvolumeclaims
      - persistentvolumes
    verbs:
      - get
  {{- end }}
  # To find out whether the volume of a new claim follows its Pod, before a hard spread constraint is injected.
  - apiGroups:
      - storage.k8s.io
    resources:
      - storageclasses
    verbs:
      - get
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
