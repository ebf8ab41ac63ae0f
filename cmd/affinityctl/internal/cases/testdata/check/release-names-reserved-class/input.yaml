---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: pool}, spec: {nodeSelector: {pool: p}, tolerations: [{key: pool, operator: Exists}], exclusive: {namespaces: [ml], taints: [{key: pool, effect: NoSchedule}]}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: shop, annotations: {affinity.cozystack.io/class: pool}}, spec: {interval: 1h, chart: {spec: {chart: app, sourceRef: {kind: HelmRepository, name: none}}}, values: {}}}
