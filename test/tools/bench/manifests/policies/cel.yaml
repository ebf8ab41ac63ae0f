# In-process policies that keep the Pods of a namespace in one zone.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: zone
spec:
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [cel-policies]}
  matchConditions:
    - name: has-no-zone
      expression: "!object.spec.?nodeSelector[?'topology.kubernetes.io/zone'].hasValue()"
  mutations:
    - patchType: JSONPatch
      jsonPatch:
        expression: >-
          [has(object.spec.nodeSelector)
          ? JSONPatch{op: 'add', path: '/spec/nodeSelector/topology.kubernetes.io~1zone', value: 'dc1'}
          : JSONPatch{op: 'add', path: '/spec/nodeSelector', value: {'topology.kubernetes.io/zone': 'dc1'}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: zone
spec:
  policyName: zone
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: zone
spec:
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}
    namespaceSelector:
      matchExpressions:
        - {key: kubernetes.io/metadata.name, operator: In, values: [cel-validation, cel-policies]}
  validations:
    - expression: object.spec.?nodeSelector[?'topology.kubernetes.io/zone'].orValue('') == 'dc1'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: zone
spec:
  policyName: zone
  validationActions: [Deny]
