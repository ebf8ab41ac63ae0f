apiVersion: v2
name: affinity-webhook
description: The AffinityClass server and its CRDs, which place Pods on named sets of nodes
type: application
version: 0.18.0
appVersion: 0.18.0
# The CRD validation rules use the CEL format library, which needs Kubernetes 1.32.
kubeVersion: ">=1.32.0-0"
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: integration-delivery
keywords: [scheduling, admission, multi-tenancy]
