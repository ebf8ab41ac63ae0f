# CloudNativePG's Cluster, reduced to the fields that pgop reads. Unknown fields are
# preserved, so that charts written for the real operator also install.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: clusters.postgresql.cnpg.io
spec:
  group: postgresql.cnpg.io
  names:
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    singular: cluster
  scope: Namespaced
  versions:
    - name: v1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.instances
          statusReplicasPath: .status.instances
      additionalPrinterColumns:
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
        - {name: Instances, type: integer, jsonPath: .status.instances}
        - {name: Ready, type: integer, jsonPath: .status.readyInstances}
        - {name: Status, type: string, jsonPath: .status.phase}
      schema:
        openAPIV3Schema:
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                instances: {type: integer, minimum: 1, default: 1}
                imageName: {type: string}
                affinity:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    nodeSelector:
                      type: object
                      additionalProperties: {type: string}
                    nodeAffinity:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    tolerations:
                      type: array
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                storage:
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
            status:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties:
                instances: {type: integer}
                readyInstances: {type: integer}
                phase: {type: string}
                phaseReason: {type: string}
