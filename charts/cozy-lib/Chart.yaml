apiVersion: v2
name: cozy-lib
description: Template helpers that apply a release's AffinityClass to its Pods
type: library
version: 0.9.0
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: integration-delivery
keywords: [scheduling, multi-tenancy]
