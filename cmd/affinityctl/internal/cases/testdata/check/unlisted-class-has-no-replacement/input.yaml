---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}, annotations: {affinity.cozystack.io/allowed-classes: "gpu,vm"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: ml, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "true"}, annotations: {affinity.cozystack.io/allowed-classes: "gpu"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu}, spec: {nodeSelector: {pool: gpu}}}
---
{apiVersion: v1, kind: Node, metadata: {name: gpu, labels: {pool: gpu}}, status: {allocatable: {nvidia.com/gpu: "1"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: vm}, spec: {nodeSelector: {pool: vm}}}
---
{apiVersion: v1, kind: Node, metadata: {name: vm, labels: {pool: vm}}, status: {allocatable: {devices.kubevirt.io/kvm: "1"}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: plain, namespace: shop, annotations: {affinity.cozystack.io/class: absent}}, spec: {containers: [{name: c, image: app}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: requests, namespace: shop, annotations: {affinity.cozystack.io/class: absent}}, spec: {containers: [{name: c, image: app, resources: {limits: {nvidia.com/gpu: 1}}}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: selects, namespace: shop, annotations: {affinity.cozystack.io/class: absent}}, spec: {containers: [{name: c, image: app}], nodeSelector: {pool: gpu}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: confined, namespace: ml, annotations: {affinity.cozystack.io/class: absent}}, spec: {containers: [{name: c, image: app}]}}
