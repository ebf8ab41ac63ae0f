---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: affinityclasses.cozystack.io
spec:
  group: cozystack.io
  names:
    kind: AffinityClass
    listKind: AffinityClassList
    plural: affinityclasses
    shortNames:
    - ac
    singular: affinityclass
  scope: Cluster
  versions:
  - additionalPrinterColumns:
    - description: nodeSelector and nodeSelectorTerms
      jsonPath: .status.selector
      name: Selector
      type: string
    - jsonPath: .status.nodes.matching
      name: Nodes
      type: integer
    - jsonPath: .status.releases
      name: Releases
      type: integer
    - description: true for the default class of the cluster; if several classes are
        marked, the newest applies
      jsonPath: .metadata.annotations.affinity\.cozystack\.io/is-default-class
      name: Default
      type: string
    - description: the key of the first taint that reserves the nodes of the class
      jsonPath: .spec.exclusive.taints[0].key
      name: Reserved
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - description: nodes of the class that are ready and schedulable
      jsonPath: .status.nodes.ready
      name: Ready
      priority: 1
      type: integer
    - jsonPath: .status.tenants
      name: Tenants
      priority: 1
      type: integer
    - description: the enforcementAction; a namespace with a milder mode overrides
        it
      jsonPath: .spec.enforcementAction
      name: Action
      priority: 1
      type: string
    name: v1alpha1
    schema:
      openAPIV3Schema:
        description: |-
          AffinityClass names a set of nodes, as a StorageClass names a kind of storage. An admin defines the class, and a
          user names it on a workload to keep its Pods on those nodes.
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
            description: Spec defines the class.
            properties:
              description:
                description: Description helps users choose among classes.
                maxLength: 256
                type: string
              enforcementAction:
                default: Deny
                description: |-
                  EnforcementAction determines what happens to a Pod that violates the class. The milder of this action and the
                  namespace's mode applies. It relaxes no other check.
                enum:
                - Deny
                - Warn
                - Audit
                type: string
              exclusive:
                description: |-
                  Exclusive reserves the nodes for the namespaces that it lists, and for restricted namespaces that allow the
                  class. See docs/reference/rules.md#reserved-nodes.
                properties:
                  namespaces:
                    description: |-
                      Namespaces lists the namespaces that may use the nodes, by name or by a prefix such as "preview-*". Anyone who
                      can create namespaces can choose a name with that prefix. Child Tenants inherit no entry, and a restricted
                      namespace must also allow the class. Every reader of the class sees these names.
                    items:
                      maxLength: 63
                      type: string
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: set
                    x-kubernetes-validations:
                    - message: every namespace must be a DNS label, or a prefix that
                        ends in a dash and an asterisk, such as preview-*
                      rule: self.all(n, n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(-[*])?$'))
                  taints:
                    description: |-
                      Taints are the taints that keep other Pods off the nodes. An admin must set them on the nodes, because the
                      server does not. The class tolerates them.
                    items:
                      description: ExclusiveTaint identifies a taint that reserves
                        the nodes of a class.
                      properties:
                        effect:
                          description: Effect is the taint effect.
                          enum:
                          - NoSchedule
                          - NoExecute
                          type: string
                        key:
                          description: Key is the taint key.
                          maxLength: 317
                          type: string
                          x-kubernetes-validations:
                          - message: 'every key must be a label key: a name of at
                              most 63 characters, optionally after a DNS subdomain
                              and a slash'
                            rule: '!format.qualifiedName().validate(self).hasValue()'
                        value:
                          description: Value is the taint value. If omitted, any value
                            matches.
                          maxLength: 63
                          type: string
                          x-kubernetes-validations:
                          - message: 'every value must be a label value: empty, or
                              at most 63 characters of letters, digits, ''-'', ''_''
                              and ''.'', beginning and ending with a letter or digit'
                            rule: '!format.labelValue().validate(self).hasValue()'
                      required:
                      - effect
                      - key
                      type: object
                    maxItems: 8
                    minItems: 1
                    type: array
                    x-kubernetes-list-type: atomic
                required:
                - taints
                type: object
              nodeSelector:
                additionalProperties:
                  description: LabelValue is the value of a label.
                  maxLength: 63
                  type: string
                description: |-
                  NodeSelector lists the labels that every node in the class has. An edit applies to new Pods, and is rejected
                  while status.deliveredReleases is above zero.
                maxProperties: 16
                minProperties: 1
                type: object
                x-kubernetes-validations:
                - message: 'every key must be a label key: a name of at most 63 characters,
                    optionally after a DNS subdomain and a slash'
                  rule: self.all(k, size(k) <= 317 && !format.qualifiedName().validate(k).hasValue())
                - message: 'every value must be a label value: empty, or at most 63
                    characters of letters, digits, ''-'', ''_'' and ''.'', beginning
                    and ending with a letter or digit'
                  rule: self.all(k, !format.labelValue().validate(self[k]).hasValue())
              nodeSelectorTerms:
                description: |-
                  NodeSelectorTerms lists alternatives, as in a Pod's required node affinity. A node must match one term, and also
                  nodeSelector.
                items:
                  description: |-
                    NodeSelectorTerm matches the nodes that meet all of its requirements. It has the
                    same form as a term of a Pod's node affinity.
                  properties:
                    matchExpressions:
                      description: MatchExpressions lists requirements on the node's
                        labels.
                      items:
                        description: NodeSelectorRequirement is a requirement on one
                          label of a node.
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
                            description: Operator compares the label with the values.
                              NotIn also matches a node without the label.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            - Gt
                            - Lt
                            type: string
                          values:
                            description: Values must have at least one entry for In
                              and NotIn, one integer for Gt and Lt, and otherwise
                              none.
                            items:
                              description: LabelValue is the value of a label.
                              maxLength: 63
                              type: string
                            maxItems: 16
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: atomic
                            x-kubernetes-validations:
                            - message: 'every value must be a label value: empty,
                                or at most 63 characters of letters, digits, ''-'',
                                ''_'' and ''.'', beginning and ending with a letter
                                or digit'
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
                        - fieldPath: .values
                          message: 'Gt and Lt need exactly one value: a 64-bit decimal
                            integer'
                          rule: '!(self.operator in [''Gt'', ''Lt'']) || has(self.values)
                            && size(self.values) == 1 && self.values[0].matches(''^[0-9]+$'')
                            && [self.values[0].find(''[1-9][0-9]*$'')].all(n, size(n)
                            < 19 || size(n) == 19 && n <= ''9223372036854775807'')'
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                    matchFields:
                      description: MatchFields lists requirements on the node's name.
                      items:
                        description: NodeFieldRequirement is a requirement on a node's
                          name.
                        properties:
                          key:
                            description: Key must be metadata.name.
                            enum:
                            - metadata.name
                            type: string
                          operator:
                            description: Operator is In or NotIn.
                            enum:
                            - In
                            - NotIn
                            type: string
                          values:
                            description: Values must hold exactly one node name.
                            items:
                              maxLength: 253
                              type: string
                            maxItems: 1
                            minItems: 1
                            type: array
                            x-kubernetes-list-type: atomic
                            x-kubernetes-validations:
                            - message: the name of a node must be a DNS subdomain
                                of at most 253 characters
                              rule: self.all(v, !format.dns1123Subdomain().validate(v).hasValue())
                        required:
                        - key
                        - operator
                        - values
                        type: object
                      maxItems: 16
                      minItems: 1
                      type: array
                      x-kubernetes-list-type: atomic
                  type: object
                  x-kubernetes-validations:
                  - message: 'a term needs a requirement: set matchExpressions or
                      matchFields'
                    reason: FieldValueRequired
                    rule: has(self.matchExpressions) || has(self.matchFields)
                maxItems: 16
                minItems: 1
                type: array
                x-kubernetes-list-type: atomic
              preferredNodeSelectorTerms:
                description: |-
                  PreferredNodeSelectorTerms ranks the nodes in the class, as in a Pod's preferred node affinity. Pods are not
                  required to have the terms.
                items:
                  description: |-
                    PreferredNodeSelectorTerm has the same form as a term of a Pod's preferred node
                    affinity.
                  properties:
                    preference:
                      description: Preference selects the preferred nodes.
                      properties:
                        matchExpressions:
                          description: MatchExpressions lists requirements on the
                            node's labels.
                          items:
                            description: NodeSelectorRequirement is a requirement
                              on one label of a node.
                            properties:
                              key:
                                description: Key is the label key.
                                maxLength: 317
                                type: string
                                x-kubernetes-validations:
                                - message: 'every key must be a label key: a name
                                    of at most 63 characters, optionally after a DNS
                                    subdomain and a slash'
                                  rule: '!format.qualifiedName().validate(self).hasValue()'
                              operator:
                                description: Operator compares the label with the
                                  values. NotIn also matches a node without the label.
                                enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                                - Gt
                                - Lt
                                type: string
                              values:
                                description: Values must have at least one entry for
                                  In and NotIn, one integer for Gt and Lt, and otherwise
                                  none.
                                items:
                                  description: LabelValue is the value of a label.
                                  maxLength: 63
                                  type: string
                                maxItems: 16
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                                x-kubernetes-validations:
                                - message: 'every value must be a label value: empty,
                                    or at most 63 characters of letters, digits, ''-'',
                                    ''_'' and ''.'', beginning and ending with a letter
                                    or digit'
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
                            - fieldPath: .values
                              message: 'Gt and Lt need exactly one value: a 64-bit
                                decimal integer'
                              rule: '!(self.operator in [''Gt'', ''Lt'']) || has(self.values)
                                && size(self.values) == 1 && self.values[0].matches(''^[0-9]+$'')
                                && [self.values[0].find(''[1-9][0-9]*$'')].all(n,
                                size(n) < 19 || size(n) == 19 && n <= ''9223372036854775807'')'
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                        matchFields:
                          description: MatchFields lists requirements on the node's
                            name.
                          items:
                            description: NodeFieldRequirement is a requirement on
                              a node's name.
                            properties:
                              key:
                                description: Key must be metadata.name.
                                enum:
                                - metadata.name
                                type: string
                              operator:
                                description: Operator is In or NotIn.
                                enum:
                                - In
                                - NotIn
                                type: string
                              values:
                                description: Values must hold exactly one node name.
                                items:
                                  maxLength: 253
                                  type: string
                                maxItems: 1
                                minItems: 1
                                type: array
                                x-kubernetes-list-type: atomic
                                x-kubernetes-validations:
                                - message: the name of a node must be a DNS subdomain
                                    of at most 253 characters
                                  rule: self.all(v, !format.dns1123Subdomain().validate(v).hasValue())
                            required:
                            - key
                            - operator
                            - values
                            type: object
                          maxItems: 16
                          minItems: 1
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                      x-kubernetes-validations:
                      - message: 'a term needs a requirement: set matchExpressions
                          or matchFields'
                        reason: FieldValueRequired
                        rule: has(self.matchExpressions) || has(self.matchFields)
                    weight:
                      description: Weight is added to the score of each node that
                        matches the preference.
                      format: int32
                      maximum: 100
                      minimum: 1
                      type: integer
                  required:
                  - preference
                  - weight
                  type: object
                maxItems: 8
                type: array
                x-kubernetes-list-type: atomic
              scalesFromZero:
                description: |-
                  ScalesFromZero declares that an autoscaler adds nodes to the class, whatever its minimum size. Reports then
                  accept an empty or full class, unless the autoscaler refuses a Pod. A restored Pod does not wait for a node.
                type: boolean
              surge:
                description: Surge configures "affinityctl drain". It does not affect
                  admission.
                properties:
                  wholeNodeReservation:
                    description: |-
                      WholeNodeReservation makes a drain's placeholder Pod request the node's whole capacity, minus its DaemonSets,
                      instead of the sum of the evicted Pods' requests. Every class of the node must set it.
                    type: boolean
                type: object
              tolerations:
                description: |-
                  Tolerations are added to Pods together with the selector. Pods are not required to have them. The taints in
                  exclusive need no entry here.
                items:
                  description: Toleration has the same form as a toleration in a Pod
                    spec.
                  properties:
                    effect:
                      description: Effect is the taint effect. If omitted, the toleration
                        matches every effect.
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                      type: string
                    key:
                      description: Key is the taint key. If omitted, the toleration
                        matches every key.
                      maxLength: 317
                      minLength: 1
                      type: string
                      x-kubernetes-validations:
                      - message: 'every key must be a label key: a name of at most
                          63 characters, optionally after a DNS subdomain and a slash'
                        rule: '!format.qualifiedName().validate(self).hasValue()'
                    operator:
                      description: Operator is Equal or Exists. If omitted, it is
                        Equal.
                      enum:
                      - Equal
                      - Exists
                      type: string
                    tolerationSeconds:
                      description: |-
                        TolerationSeconds is how long a Pod stays on a node after a NoExecute taint is
                        added. If omitted, the Pod is never evicted.
                      format: int64
                      type: integer
                    value:
                      description: Value is the taint value that the Equal operator
                        matches.
                      maxLength: 63
                      type: string
                      x-kubernetes-validations:
                      - message: 'every value must be a label value: empty, or at
                          most 63 characters of letters, digits, ''-'', ''_'' and
                          ''.'', beginning and ending with a letter or digit'
                        rule: '!format.labelValue().validate(self).hasValue()'
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .operator
                    message: 'a toleration without a key tolerates every taint: its
                      operator must be Exists'
                    rule: has(self.key) || has(self.operator) && self.operator ==
                      'Exists'
                  - fieldPath: .value
                    message: Exists takes no value
                    reason: FieldValueForbidden
                    rule: '!has(self.operator) || self.operator != ''Exists'' || !has(self.value)
                      || size(self.value) == 0'
                  - fieldPath: .effect
                    message: tolerationSeconds needs the effect NoExecute
                    rule: '!has(self.tolerationSeconds) || has(self.effect) && self.effect
                      == ''NoExecute'''
                maxItems: 16
                type: array
                x-kubernetes-list-type: atomic
              topologySpread:
                description: |-
                  TopologySpread spreads the Pods of each workload inside the class. A Pod's own constraint on the same
                  topologyKey wins, and a Pod without the constraint is not denied. See docs/reference/rules.md#spread.
                items:
                  description: TopologySpread spreads the Pods of each workload over
                    the values of a node label.
                  properties:
                    maxSkew:
                      default: 1
                      description: |-
                        MaxSkew is the largest allowed difference between the numbers of a workload's Pods
                        in two domains.
                      format: int32
                      minimum: 1
                      type: integer
                    minDomains:
                      description: |-
                        MinDomains is the expected number of domains. While there are fewer, each takes at most maxSkew Pods of a
                        workload, and the rest stay Pending.
                      format: int32
                      minimum: 1
                      type: integer
                    topologyKey:
                      description: TopologyKey is the node label, such as topology.kubernetes.io/zone.
                      maxLength: 317
                      type: string
                      x-kubernetes-validations:
                      - message: 'every key must be a label key: a name of at most
                          63 characters, optionally after a DNS subdomain and a slash'
                        rule: '!format.qualifiedName().validate(self).hasValue()'
                    whenUnsatisfiable:
                      default: DoNotSchedule
                      description: |-
                        WhenUnsatisfiable decides whether a Pod stays Pending rather than exceed maxSkew. The server injects ScheduleAnyway
                        if a volume or required Pod affinity may tie the Pod to a domain.
                      enum:
                      - DoNotSchedule
                      - ScheduleAnyway
                      type: string
                  required:
                  - topologyKey
                  type: object
                  x-kubernetes-validations:
                  - fieldPath: .minDomains
                    message: minDomains needs whenUnsatisfiable DoNotSchedule
                    rule: '!has(self.minDomains) || !has(self.whenUnsatisfiable) ||
                      self.whenUnsatisfiable == ''DoNotSchedule'''
                maxItems: 4
                type: array
                x-kubernetes-list-map-keys:
                - topologyKey
                x-kubernetes-list-type: map
            type: object
            x-kubernetes-validations:
            - message: at least one of nodeSelector and nodeSelectorTerms is required
              reason: FieldValueRequired
              rule: has(self.nodeSelector) || has(self.nodeSelectorTerms)
          status:
            description: Status is written by the server.
            properties:
              conditions:
                description: |-
                  Conditions holds Ready, which is true if the class has a node, and Tainted, which is false if a reserved node
                  lacks one of its taints.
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
              deliveredReleases:
                description: |-
                  DeliveredReleases is the number of HelmReleases that hold a copy of the selector. If it is absent, every release
                  of the class counts.
                format: int32
                minimum: 0
                type: integer
              namespaces:
                description: Namespaces is the number of Namespaces whose annotations
                  name the class.
                format: int32
                minimum: 0
                type: integer
              nodes:
                description: Nodes counts the nodes in the class.
                properties:
                  matching:
                    description: Matching is the number of nodes in the class.
                    format: int32
                    minimum: 0
                    type: integer
                  ready:
                    description: Ready is the number of matching nodes that are Ready
                      and schedulable.
                    format: int32
                    minimum: 0
                    type: integer
                  untainted:
                    description: Untainted is the number of matching nodes that lack
                      a taint in spec.exclusive.
                    format: int32
                    minimum: 0
                    type: integer
                type: object
              releases:
                description: Releases is the number of HelmReleases that use the class.
                format: int32
                minimum: 0
                type: integer
              selector:
                description: Selector shows nodeSelector and nodeSelectorTerms on
                  one line.
                type: string
              tenants:
                description: Tenants is the number of Tenants that refer to the class.
                format: int32
                minimum: 0
                type: integer
            type: object
        required:
        - spec
        type: object
        x-kubernetes-validations:
        - fieldPath: .metadata
          message: 'the name must be a DNS label of at most 63 characters: it is copied
            into a label value'
          rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$')
        - fieldPath: .spec
          message: 'the selector cannot change while HelmReleases hold a copy of it;
            give them the annotation affinity.cozystack.io/delivery=pod or another
            class; to list them, run: affinityctl classes NAME'
          rule: oldSelf.?status.?deliveredReleases.orValue(oldSelf.?status.?releases.orValue(0))
            == 0 || (has(self.spec.nodeSelector) == has(oldSelf.spec.nodeSelector)
            && (!has(self.spec.nodeSelector) || self.spec.nodeSelector == oldSelf.spec.nodeSelector)
            && has(self.spec.nodeSelectorTerms) == has(oldSelf.spec.nodeSelectorTerms)
            && (!has(self.spec.nodeSelectorTerms) || self.spec.nodeSelectorTerms ==
            oldSelf.spec.nodeSelectorTerms))
    served: true
    storage: true
    subresources:
      status: {}
