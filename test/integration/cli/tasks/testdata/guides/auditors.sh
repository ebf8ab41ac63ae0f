zone_class dc1 dc1
govern payments dc1 dc1
# The scheduler binds the first Pod. The second names its node, and the third is never stored.
kubectl run ledger -n payments --image=nginx --overrides='{"spec":{"nodeSelector":{"kubernetes.io/hostname":"dc1-a"}}}'
kubectl wait pod ledger -n payments --for=condition=Ready --timeout=2m
kubectl run migration -n payments --image=nginx --overrides='{"spec":{"nodeName":"dc1-b"}}'
kubectl run rehearsal -n payments --image=nginx --overrides='{"spec":{"nodeName":"dc1-b"}}' --dry-run=server
# Server-side apply creates the fourth with the verb patch. A later patch must not list a Pod again.
kubectl run reconcile -n payments --image=nginx --overrides='{"spec":{"nodeName":"dc1-b"}}' --dry-run=client -o yaml |
	kubectl apply --server-side -n payments -f -
kubectl patch pod reconcile -n payments --type=json -p '[{"op":"add","path":"/metadata/labels/patched","value":"true"}]'
kubectl delete pod migration reconcile -n payments
