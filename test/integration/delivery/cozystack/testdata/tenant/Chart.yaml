apiVersion: v2
name: tenant
description: Stand-in for Cozystack's tenant chart, which owns the tenant's Namespace
version: 0.1.0
