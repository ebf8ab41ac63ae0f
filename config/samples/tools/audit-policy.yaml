# An audit policy for the API server that records where the Pods of the namespace payments run.
# If you already have a policy, put these rules first, because the first matching rule applies.
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
omitManagedFields: true
rules:
  # Each new Pod with its verdict, and the node that it is bound to.
  # Server-side apply creates a Pod with the verb patch.
  - level: RequestResponse
    verbs: [create, patch]
    namespaces: [payments]
    resources:
      - resources: [pods, pods/binding, bindings]
  # Changes to node labels, to the policy and to its enforcement.
  - level: RequestResponse
    verbs: [create, update, patch, delete, deletecollection]
    resources:
      - resources: [nodes, namespaces]
      - group: cozystack.io
        resources: [affinityclasses, affinityexemptions]
      - group: apps.cozystack.io
        resources: [tenants]
      - group: admissionregistration.k8s.io
