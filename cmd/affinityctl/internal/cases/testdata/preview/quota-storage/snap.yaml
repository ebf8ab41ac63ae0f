---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {kubernetes.io/hostname: n1, zone: a}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kubernetes.io/hostname: n2, zone: b}}, spec: {}, status: {allocatable: {cpu: 4, pods: 110}}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: shop}, spec: {hard: {requests.storage: 8Gi}}, status: {}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: other, namespace: other}}
---
{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late}, provisioner: example.com/disk, volumeBindingMode: WaitForFirstConsumer}
