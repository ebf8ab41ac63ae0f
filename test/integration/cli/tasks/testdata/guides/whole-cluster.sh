deploy ml train 'nodeSelector: {node.kubernetes.io/gpu: "true"}, tolerations: [{key: gpu, operator: Exists}]'
kubectl create namespace gpu-operator
deploy gpu-operator validator 'nodeName: dc1-gpu'
