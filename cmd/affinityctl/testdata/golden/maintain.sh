#!/bin/sh
# The maintenance of 3 nodes can go ahead, 2 at a time.
#
# Set MAINTAIN to a command that maintains one node. It gets the node name as its argument:
#   MAINTAIN=./upgrade-node sh plan.sh
# Or run the commands one at a time, and maintain the node by hand at each line that begins
# with $MAINTAIN.
case $- in *i*) ;; *) set -e ;; esac
: "${MAINTAIN:?must be set to the command that maintains a node}"
# note: each placeholder is deleted just before its drain; to keep it until the Pods arrive, give it a low priority with --priority-class
# note: the snapshot has no ResourceQuotas: quotas are not checked
# note: these controllers were not found, so their Pods are assumed to be recreated as they run now: ReplicaSet shop/web, StatefulSet shop/db, StatefulSet shop/mq

# 1. n3, n1: 3 Pods need to move
kubectl cordon node/n3 node/n1 node/n2
# placeholder for the Pods of n3, which fits on 2 nodes
printf %s '{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"surge-placeholder"},"name":"surge-n3","namespace":"surge"},"spec":{"automountServiceAccountToken":false,"containers":[{"image":"example.com/pause:3","name":"pause","resources":{"requests":{"cpu":"500m"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}],"enableServiceLinks":false,"securityContext":{"runAsNonRoot":true,"runAsUser":65535,"seccompProfile":{"type":"RuntimeDefault"}},"terminationGracePeriodSeconds":0}}' | kubectl apply -f -
kubectl wait --namespace=surge pod/surge-n3 --for=condition=PodScheduled --timeout=30m
test -n "$(kubectl get pods --namespace=surge '--field-selector=metadata.name=surge-n3,spec.nodeName!=n3,spec.nodeName!=n1,spec.nodeName!=n2' --output=name)" || { echo 'STOP: surge-n3 may be on a cordoned node; plan again, and name only the remaining nodes: n3 n1 n2' >&2; false; }
# placeholder for the Pods of n1, which fits on 2 nodes
printf %s '{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"surge-placeholder"},"name":"surge-n1","namespace":"surge"},"spec":{"automountServiceAccountToken":false,"containers":[{"image":"example.com/pause:3","name":"pause","resources":{"requests":{"cpu":"2"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}],"enableServiceLinks":false,"securityContext":{"runAsNonRoot":true,"runAsUser":65535,"seccompProfile":{"type":"RuntimeDefault"}},"terminationGracePeriodSeconds":0}}' | kubectl apply -f -
kubectl wait --namespace=surge pod/surge-n1 --for=condition=PodScheduled --timeout=30m
test -n "$(kubectl get pods --namespace=surge '--field-selector=metadata.name=surge-n1,spec.nodeName!=n3,spec.nodeName!=n1,spec.nodeName!=n2' --output=name)" || { echo 'STOP: surge-n1 may be on a cordoned node; plan again, and name only the remaining nodes: n3 n1 n2' >&2; false; }
kubectl delete --namespace=surge pod/surge-n3 --ignore-not-found
kubectl delete --namespace=surge pod/surge-n1 --ignore-not-found
# shop/web-1 goes to n5 or 1 other node
# shop/web-2 goes to n5 or 1 other node
# shop/mq-0 goes to n4 or 1 other node
# PodDisruptionBudget shop/web allows 1 of 2 evictions at once, so it takes 2 rounds: shop/web-1, shop/web-2
# WARNING: shop/mq-0 loses the data in its emptyDir volumes
kubectl drain node/n3 node/n1 --ignore-daemonsets --delete-emptydir-data
$MAINTAIN n3
$MAINTAIN n1
kubectl wait node/n3 node/n1 --for=condition=Ready --timeout=30m
kubectl uncordon node/n3 node/n1

# 2. n2: 1 Pod needs to move
# placeholder for the Pods of n2, which fits on 4 nodes
printf %s '{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"surge-placeholder"},"name":"surge-n2","namespace":"surge"},"spec":{"automountServiceAccountToken":false,"containers":[{"image":"example.com/pause:3","name":"pause","resources":{"requests":{"cpu":"2"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}],"enableServiceLinks":false,"securityContext":{"runAsNonRoot":true,"runAsUser":65535,"seccompProfile":{"type":"RuntimeDefault"}},"terminationGracePeriodSeconds":0}}' | kubectl apply -f -
kubectl wait --namespace=surge pod/surge-n2 --for=condition=PodScheduled --timeout=30m
kubectl delete --namespace=surge pod/surge-n2 --ignore-not-found
# shop/db-0 goes to n3 or 3 other nodes
kubectl drain node/n2 --ignore-daemonsets
$MAINTAIN n2
kubectl wait node/n2 --for=condition=Ready --timeout=30m
kubectl uncordon node/n2
