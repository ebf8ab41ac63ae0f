---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: app, namespace: shop},
  spec: {selector: {matchLabels: {app: app}}, template: {metadata: {labels: {app: app}}, spec: {nodeSelector: {zone: dc2}, containers: [{name: main, image: app}]}}}}
