apiVersion: v2
name: workloads
description: One workload of each kind, none of which has a scheduling constraint.
version: 0.1.0
