{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc2}, spec: {nodeSelector: {zone: dc2}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc2}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: other, namespace: shop}, spec: {nodeName: n2, containers: [{name: c, image: example.com/c:1}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report, namespace: shop, uid: report}
spec:
  schedule: "0 0 1 1 *"
  jobTemplate:
    metadata:
      annotations: {affinity.cozystack.io/class: dc2}
    spec:
      template:
        spec: {restartPolicy: Never, containers: [{name: c, image: example.com/c:1}]}
