# Reserves capacity for the drain of n1 (drain-sized). Cordon the node first, so that this
# Pod is scheduled elsewhere. Delete it when you evict the node's Pods.
# The drain of n1 is blocked: PodDisruptionBudget shop/db forbids an eviction, and Pod shop/db-1 fits on no other node.
# PodDisruptionBudget shop/db: currently allows no evictions
#   fix: first add a ready replica, or relax the budget
# Pod shop/db-1: no other node fits
#   2 node(s): pod anti-affinity app=web on kubernetes.io/hostname not satisfied
#   1 node(s): cpu requests 1500m, only 1 free
#   Nodes that fit only the placeholder: n2, n3
#   fix: as an admin, first add a new node of the same type
# note: delete the placeholder before the drain, or give it a low priority with --priority-class
# note: admission may change or deny the placeholder; not read: PriorityClass low
# note: the snapshot lacks PriorityClass low: priority 0 is assumed
# note: the snapshot has no ResourceQuotas: quotas are not checked
# note: the snapshot has no PriorityClasses: add priorityclasses to it
# note: these controllers were not found, so their Pods are assumed to be recreated as they run now: ReplicaSet shop/log, StatefulSet shop/db
apiVersion: v1
kind: Pod
metadata:
  annotations:
    cluster-autoscaler.kubernetes.io/safe-to-evict: "false"
    karpenter.sh/do-not-disrupt: "true"
  labels:
    app.kubernetes.io/name: surge-placeholder
  name: surge-n1
  namespace: surge
spec:
  automountServiceAccountToken: false
  containers:
  - image: example.com/pause:3
    name: pause
    resources:
      requests:
        cpu: 1700m
        memory: 2Gi
    securityContext:
      allowPrivilegeEscalation: false
      capabilities:
        drop:
        - ALL
  enableServiceLinks: false
  priorityClassName: low
  securityContext:
    runAsNonRoot: true
    runAsUser: 65535
    seccompProfile:
      type: RuntimeDefault
  terminationGracePeriodSeconds: 0
  tolerations:
  - effect: NoSchedule
    key: pool
    operator: Equal
    value: shop
