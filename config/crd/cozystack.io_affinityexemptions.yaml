---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: affinityexemptions.cozystack.io
spec:
  group: cozystack.io
  names:
    kind: AffinityExemption
    listKind: AffinityExemptionList
    plural: affinityexemptions
    shortNames:
    - aex
    singular: affinityexemption
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.usernames
      name: Creator
      type: string
    - jsonPath: .spec.reason
      name: Reason
      type: string
    - jsonPath: .spec.expires
      name: Expires
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="Active")].status
      name: Active
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          AffinityExemption exempts Pods that a platform controller creates and that cannot have the constraints of their
          class, such as disk importers and ACME solvers. It matches the user that creates the Pod, which cannot be forged.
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
            description: Spec selects the exempt Pods. A Pod must match every field
              that is set.
            properties:
              expires:
                description: Expires is the time at which the exemption ends. If omitted,
                  it never ends.
                format: date-time
                type: string
              namespaces:
                description: Namespaces limits the exemption to these namespaces.
                  If omitted, it applies in all.
                items:
                  maxLength: 63
                  type: string
                maxItems: 256
                minItems: 1
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - message: 'every namespace must be a DNS label: patterns are not
                    supported'
                  rule: self.all(n, !format.dns1123Label().validate(n).hasValue())
              ownerKind:
                description: OwnerKind limits the exemption to Pods whose controller
                  has this kind.
                properties:
                  group:
                    description: Group is the API group, such as batch. Omit it for
                      the core group.
                    maxLength: 253
                    type: string
                    x-kubernetes-validations:
                    - message: the group must be a DNS subdomain without a version,
                        such as batch
                      rule: size(self) == 0 || !format.dns1123Subdomain().validate(self).hasValue()
                  kind:
                    description: Kind is the name of the kind, such as Job.
                    maxLength: 63
                    type: string
                    x-kubernetes-validations:
                    - message: the kind must be the name of a kind, such as Job
                      rule: self.matches('^[A-Za-z]([-A-Za-z0-9]*[A-Za-z0-9])?$')
                required:
                - kind
                type: object
              podSelector:
                description: PodSelector limits the exemption to Pods with matching
                  labels.
                properties:
                  matchExpressions:
                    description: MatchExpressions lists requirements that the Pod's
                      labels must all meet.
                    items:
                      description: PodSelectorRequirement is a requirement on one
                        label of a Pod.
                      properties:
                        key:
                          description: Key is the label key.
                          maxLength: 317
                          type: string
                          x-kubernetes-validations:
                          - message: 'every key must be a label key: a name of at
                              most 63 characters, optionally after a DNS subdomain
                              and a slash'
                            rule: '!format.qualifiedName().validate(self).hasValue()'
                        operator:
                          description: |-
                            Operator is In, NotIn, Exists or DoesNotExist. NotIn also matches a Pod that does
                            not have the label.
                          enum:
                          - In
                          - NotIn
                          - Exists
                          - DoesNotExist
                          type: string
                        values:
                          description: |-
                            Values must have at least one entry for In and NotIn. Omit it for Exists and
                            DoesNotExist.
                          items:
                            description: LabelValue is the value of a label.
                            maxLength: 63
                            type: string
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                          x-kubernetes-validations:
                          - message: 'every value must be a label value: empty, or
                              at most 63 characters of letters, digits, ''-'', ''_''
                              and ''.'', beginning and ending with a letter or digit'
                            rule: self.all(v, !format.labelValue().validate(v).hasValue())
                      required:
                      - key
                      - operator
                      type: object
                      x-kubernetes-validations:
                      - fieldPath: .values
                        message: In and NotIn need a value
                        reason: FieldValueRequired
                        rule: '!(self.operator in [''In'', ''NotIn'']) || has(self.values)'
                      - fieldPath: .values
                        message: Exists and DoesNotExist take no value
                        reason: FieldValueForbidden
                        rule: '!(self.operator in [''Exists'', ''DoesNotExist''])
                          || !has(self.values)'
                    maxItems: 16
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                  matchLabels:
                    additionalProperties:
                      description: LabelValue is the value of a label.
                      maxLength: 63
                      type: string
                    description: MatchLabels lists labels that the Pod must have.
                    maxProperties: 16
                    minProperties: 1
                    type: object
                    x-kubernetes-validations:
                    - message: 'every key must be a label key: a name of at most 63
                        characters, optionally after a DNS subdomain and a slash'
                      rule: self.all(k, size(k) <= 317 && !format.qualifiedName().validate(k).hasValue())
                    - message: 'every value must be a label value: empty, or at most
                        63 characters of letters, digits, ''-'', ''_'' and ''.'',
                        beginning and ending with a letter or digit'
                      rule: self.all(k, !format.labelValue().validate(self[k]).hasValue())
                type: object
                x-kubernetes-validations:
                - message: 'a podSelector needs a requirement: set matchLabels or
                    matchExpressions, or omit podSelector to match every Pod'
                  reason: FieldValueRequired
                  rule: has(self.matchLabels) || has(self.matchExpressions)
              reason:
                description: Reason explains why the exemption exists.
                maxLength: 256
                type: string
                x-kubernetes-validations:
                - message: 'a reason must be given: it is recorded for each exempted
                    Pod'
                  reason: FieldValueRequired
                  rule: self.matches('[^[:space:]]')
              usernames:
                description: |-
                  Usernames lists the users whose Pods are exempt, by name or as "system:serviceaccount:NAMESPACE:*".
                  ServiceAccounts of a namespace that a label governs are ignored, because any Pod there can run as them.
                items:
                  maxLength: 512
                  minLength: 1
                  type: string
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: set
                x-kubernetes-validations:
                - message: '''*'' is allowed only in system:serviceaccount:NAMESPACE:*'
                  rule: self.all(u, !u.contains('*') || u.matches('^system:serviceaccount:[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?:[*]$'))
            required:
            - reason
            - usernames
            type: object
          status:
            description: Status is written by the server.
            properties:
              conditions:
                description: |-
                  Conditions holds the Active condition, which is false when the exemption has
                  expired.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
