# kubectl get failed
