# Apply this with the output of `affinityctl export vap`, and keep it when you delete that policy.
#
# kube-apiserver stops watching ConfigMaps once no bound admission policy has one as its parameter,
# and does not resume until it restarts. This policy keeps the watch running. It matches no request.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: keep-configmap-watch
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: v1, kind: ConfigMap}
  matchConstraints:
    resourceRules:
      - {apiGroups: [none.example], apiVersions: [v1], operations: [CREATE], resources: [none]}
  validations:
    - expression: "true"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: keep-configmap-watch
spec:
  policyName: keep-configmap-watch
  paramRef: {name: none, namespace: kube-public, parameterNotFoundAction: Allow}
  validationActions: [Audit]
