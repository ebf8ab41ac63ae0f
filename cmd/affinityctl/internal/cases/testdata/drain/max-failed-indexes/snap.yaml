{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: unused, namespace: shop}, spec: {maxUnavailable: 1, selector: {matchLabels: {app: nobody}}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, pool: a}}, status: {allocatable: {cpu: "4", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, pool: a}}, status: {allocatable: {cpu: "4", memory: 16Gi, pods: "110"}, conditions: [{type: Ready, status: "True"}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: at-limit, namespace: shop, uid: at-limit}
spec:
  completionMode: Indexed
  completions: 8
  backoffLimitPerIndex: 0
  maxFailedIndexes: 3
  template: {spec: {restartPolicy: Never, containers: [{name: main, image: example.com/app:1}]}}
status: {active: 1, failedIndexes: "0,2-3"}
---
apiVersion: v1
kind: Pod
metadata:
  name: at-limit-7
  namespace: shop
  uid: at-limit-7
  annotations: {batch.kubernetes.io/job-completion-index: "7"}
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: at-limit, uid: at-limit, controller: true}]
spec: {nodeName: n1, restartPolicy: Never, containers: [{name: main, image: example.com/app:1}]}
status: {phase: Running}
---
apiVersion: batch/v1
kind: Job
metadata: {name: below-limit, namespace: shop, uid: below-limit}
spec:
  completionMode: Indexed
  completions: 8
  backoffLimitPerIndex: 0
  maxFailedIndexes: 3
  template: {spec: {restartPolicy: Never, containers: [{name: main, image: example.com/app:1}]}}
status: {active: 1, failedIndexes: "2-3"}
---
apiVersion: v1
kind: Pod
metadata:
  name: below-limit-7
  namespace: shop
  uid: below-limit-7
  annotations: {batch.kubernetes.io/job-completion-index: "7"}
  ownerReferences: [{apiVersion: batch/v1, kind: Job, name: below-limit, uid: below-limit, controller: true}]
spec: {nodeName: n1, restartPolicy: Never, containers: [{name: main, image: example.com/app:1}]}
status: {phase: Running}
