# A stand-in for the CRD of an operator that the server may read. No operator runs.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: beats.beat.k8s.elastic.co}
spec:
  group: beat.k8s.elastic.co
  scope: Namespaced
  names: {plural: beats, kind: Beat}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
