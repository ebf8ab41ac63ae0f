apiVersion: v2
name: tenant
description: Creates a tenant's namespace and passes its allowed and default AffinityClasses to the charts in it
type: application
version: 0.18.0
annotations:
  artifacthub.io/license: Apache-2.0
  artifacthub.io/category: integration-delivery
keywords: [scheduling, multi-tenancy]
