#!/bin/sh
# Maintenance of 3 nodes, 2 at a time.
#
# Each line is a command by itself, to be run one after another; what maintains a node is
# then done by hand in place of the lines that begin with $MAINTAIN. Or run all of it with
# the command that maintains a node, whose name it is given:
#   MAINTAIN=./upgrade-node sh plan.sh
case $- in *i*) ;; *) set -e ;; esac
: "${MAINTAIN:?is to be the command that maintains a node}"
# note: the snapshot has no ResourceQuotas: none is considered
# note: each placeholder goes right before the Pods do, since Pods preempt none of their own priority; with a --priority-class of a lower value it holds the room until they come

# 1. n3, n1: 3 Pods leave
kubectl cordon node/n3 node/n1 node/n2
# reserves room for the Pods of n3, which could land on n4, n5
printf %s '{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"surge-placeholder"},"name":"surge-n3","namespace":"surge"},"spec":{"automountServiceAccountToken":false,"containers":[{"image":"example.com/pause:3","name":"pause","resources":{"requests":{"cpu":"500m"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}],"enableServiceLinks":false,"securityContext":{"runAsNonRoot":true,"runAsUser":65535,"seccompProfile":{"type":"RuntimeDefault"}},"terminationGracePeriodSeconds":0}}' | kubectl apply -f -
kubectl wait --namespace=surge pod/surge-n3 --for=condition=PodScheduled --timeout=30m
test -n "$(kubectl get pods --namespace=surge '--field-selector=metadata.name=surge-n3,spec.nodeName!=n3,spec.nodeName!=n1,spec.nodeName!=n2' --output=name)" || { echo 'STOP: surge-n3 may be on a cordoned node; plan again with --resume' >&2; false; }
# reserves room for the Pods of n1, which could land on n4, n5
printf %s '{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"surge-placeholder"},"name":"surge-n1","namespace":"surge"},"spec":{"automountServiceAccountToken":false,"containers":[{"image":"example.com/pause:3","name":"pause","resources":{"requests":{"cpu":"2"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}],"enableServiceLinks":false,"securityContext":{"runAsNonRoot":true,"runAsUser":65535,"seccompProfile":{"type":"RuntimeDefault"}},"terminationGracePeriodSeconds":0}}' | kubectl apply -f -
kubectl wait --namespace=surge pod/surge-n1 --for=condition=PodScheduled --timeout=30m
test -n "$(kubectl get pods --namespace=surge '--field-selector=metadata.name=surge-n1,spec.nodeName!=n3,spec.nodeName!=n1,spec.nodeName!=n2' --output=name)" || { echo 'STOP: surge-n1 may be on a cordoned node; plan again with --resume' >&2; false; }
kubectl delete --namespace=surge pod/surge-n3 --ignore-not-found
kubectl delete --namespace=surge pod/surge-n1 --ignore-not-found
# shop/web-1 goes to n5 or 1 other
# shop/web-2 goes to n5 or 1 other
# shop/mq-0 goes to n4 or 1 other
# PodDisruptionBudget shop/web allows 1 of 2 evictions at once, so it takes 2 rounds: shop/web-1, shop/web-2
kubectl drain node/n3 node/n1 --ignore-daemonsets --delete-emptydir-data
$MAINTAIN n3
$MAINTAIN n1
kubectl wait node/n3 node/n1 --for=condition=Ready --timeout=30m
kubectl uncordon node/n3 node/n1

# 2. n2: 1 Pod leaves
# reserves room for the Pods of n2, which could land on n1, n3, n4, n5
printf %s '{"apiVersion":"v1","kind":"Pod","metadata":{"annotations":{"cluster-autoscaler.kubernetes.io/safe-to-evict":"false","karpenter.sh/do-not-disrupt":"true"},"labels":{"app.kubernetes.io/name":"surge-placeholder"},"name":"surge-n2","namespace":"surge"},"spec":{"automountServiceAccountToken":false,"containers":[{"image":"example.com/pause:3","name":"pause","resources":{"requests":{"cpu":"2"}},"securityContext":{"allowPrivilegeEscalation":false,"capabilities":{"drop":["ALL"]}}}],"enableServiceLinks":false,"securityContext":{"runAsNonRoot":true,"runAsUser":65535,"seccompProfile":{"type":"RuntimeDefault"}},"terminationGracePeriodSeconds":0}}' | kubectl apply -f -
kubectl wait --namespace=surge pod/surge-n2 --for=condition=PodScheduled --timeout=30m
kubectl delete --namespace=surge pod/surge-n2 --ignore-not-found
# shop/db-0 goes to n3 or 3 others
kubectl drain node/n2 --ignore-daemonsets
$MAINTAIN n2
kubectl wait node/n2 --for=condition=Ready --timeout=30m
kubectl uncordon node/n2
