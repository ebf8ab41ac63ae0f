# A governed namespace. The label makes the API server call the webhook for its Pods.
apiVersion: v1
kind: Namespace
metadata:
  name: shop
  labels:
    affinity.cozystack.io/enforce: deny
