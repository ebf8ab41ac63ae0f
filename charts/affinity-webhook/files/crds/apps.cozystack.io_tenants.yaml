---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: tenants.apps.cozystack.io
spec:
  group: apps.cozystack.io
  names:
    kind: Tenant
    listKind: TenantList
    plural: tenants
    singular: tenant
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Allowed classes; [] allows none, and a blank value adds no restriction
      jsonPath: .spec.allowedAffinityClasses
      name: Allowed
      type: string
    - jsonPath: .spec.defaultAffinityClass
      name: Default
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          Tenant owns a namespace. It limits which AffinityClasses may be used in that
          namespace and in the namespaces of its subtenants.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: Spec defines which classes the tenant may use. Other fields
              are preserved.
            properties:
              allowedAffinityClasses:
                description: |-
                  AllowedAffinityClasses lists the classes that the tenant may use, if every ancestor allows them too. If omitted,
                  it adds no restriction. An empty list allows no class. Only the list of the root Tenant or a top-level Tenant
                  also grants reserved nodes.
                items:
                  maxLength: 63
                  type: string
                maxItems: 256
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - message: 'every class must be the name of an AffinityClass: a DNS
                    label of at most 63 characters'
                  rule: self.all(c, !format.dns1123Label().validate(c).hasValue())
              defaultAffinityClass:
                description: |-
                  DefaultAffinityClass is assigned to an application that is created without a class. If omitted, it comes from
                  the nearest ancestor. A default that the tenant may not use is skipped.
                maxLength: 63
                type: string
                x-kubernetes-validations:
                - message: 'the default must be the name of an AffinityClass: a DNS
                    label of at most 63 characters'
                  rule: size(self) == 0 || !format.dns1123Label().validate(self).hasValue()
            type: object
            x-kubernetes-preserve-unknown-fields: true
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata
          message: 'the name must be a DNS label without dashes: dashes would let
            two tenants map to the same namespace'
          rule: self.metadata.name.matches('^[a-z0-9]{1,63}$')
    served: true
    storage: true
    subresources: {}
