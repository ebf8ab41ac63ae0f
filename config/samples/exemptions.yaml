# Keep only the exemptions for the controllers that you run, and check the namespaces of their accounts.
#
# KubeVirt's disk importer runs next to the volume that it fills.
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata:
  name: disk-importer
spec:
  usernames: ["system:serviceaccount:cdi:cdi-sa"]
  podSelector:
    matchLabels: {app: containerized-data-importer}
  reason: imports run where the volume is
---
# cert-manager runs a short-lived solver for each ACME challenge.
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata:
  name: acme-solver
spec:
  usernames: ["system:serviceaccount:cert-manager:cert-manager"]
  ownerKind: {group: acme.cert-manager.io, kind: Challenge}
  reason: solvers hold no data and live for a minute
---
# KubeVirt hot-plugs a volume through a Pod on the virtual machine's node.
apiVersion: cozystack.io/v1alpha1
kind: AffinityExemption
metadata:
  name: hotplug
spec:
  usernames: ["system:serviceaccount:kubevirt:kubevirt-controller"]
  ownerKind: {kind: Pod}
  podSelector:
    matchLabels: {kubevirt.io: hotplug-disk}
  expires: "2036-01-01T00:00:00Z"
  reason: bound to the virtual machine's own node by name
