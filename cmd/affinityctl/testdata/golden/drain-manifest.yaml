# Reserves capacity for the drain of n1 (drain-sized). Cordon the node first, so that this
# Pod is scheduled elsewhere. Delete it when you evict the node's Pods.
# The drain is blocked by PodDisruptionBudgets:
#   shop/db currently allows no evictions: shop/db-1
# note: the snapshot lacks PriorityClass low: priority 0 is assumed
# note: the snapshot has no ResourceQuotas: quotas are not checked
# note: the snapshot has no PriorityClasses: add priorityclasses to it
# note: these controllers were not found, so their Pods are assumed to be recreated as they run now: ReplicaSet shop/log, StatefulSet shop/db
# note: admission may change or deny the placeholder; not read: PriorityClass low
# note: delete the placeholder before you evict these Pods, or give it a lower priority with --priority-class, because they cannot preempt it: shop/db-1, shop/log-1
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
