# This Pod requires a neighbour with the tag ledger, which no Pod has.
apiVersion: v1
kind: Pod
metadata:
  name: report
  namespace: shop
  annotations:
    affinity.cozystack.io/binary: '{"require_with_tag": ["ledger"]}'
spec:
  containers:
    - name: report
      image: none
