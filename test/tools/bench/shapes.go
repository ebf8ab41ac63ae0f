package main

// This file defines the shapes of the clusters on whose snapshots affinityctl is measured.

// shape describes a cluster of any size. A share is the probability that a workload has a property.
type shape struct {
	name string

	pools         int // the first has half of the nodes, and each has a class
	reservedPools int // the last ones
	classes       int // those beyond the pools select parts of the first pool
	daemonSets    int
	tenants       bool // each namespace belongs to a Tenant, and a HelmRelease deploys each workload

	workloadsPerNamespace int
	replicas              []int   // each workload draws one
	replicasPerNode       float64 // replaces replicas, unless it is 0
	cpuShare              float64 // of all CPUs, which the Pods request together

	statefulShare  float64 // it is a StatefulSet with a volume for each Pod
	spreadShare    float64 // it has anti-affinity or spread constraints
	followingShare float64 // it requires the zone of the previous workload
	selectingShare float64 // it has a node affinity that no other workload has
	pendingShare   float64 // its Pods fit on no node
	staleShare     float64 // its Pods are older than its class, and run in the first pool
}

func allShapes() []shape {
	healthy := shape{
		name: "healthy", pools: 4, reservedPools: 1, classes: 12, daemonSets: 5,
		workloadsPerNamespace: 8, replicas: []int{1, 1, 2, 2, 3, 3, 5, 10}, cpuShare: 0.55,
		statefulShare: 0.1, spreadShare: 0.6, followingShare: 0.03, selectingShare: 0.1,
	}
	with := func(name string, change func(*shape)) shape {
		s := healthy
		s.name = name
		change(&s)
		return s
	}

	const unlimited = 1 << 30
	return []shape{
		healthy,
		with("volumes", func(s *shape) { s.statefulShare, s.replicas = 1, []int{3, 3, 5} }),
		with("pending", func(s *shape) { s.pendingShare = 0.25 }),
		with("affinity", func(s *shape) { s.spreadShare, s.followingShare, s.selectingShare = 1, 0.2, 1 }),
		with("pools", func(s *shape) { s.pools, s.reservedPools, s.classes, s.workloadsPerNamespace = 40, 30, 200, 4 }),
		with("namespaces", func(s *shape) { s.workloadsPerNamespace, s.replicas = 2, []int{1} }),
		with("one-namespace", func(s *shape) { s.workloadsPerNamespace = unlimited }),
		with("huge-workloads", func(s *shape) { s.replicasPerNode, s.spreadShare, s.statefulShare = 0.4, 1, 0 }),
		with("daemonsets", func(s *shape) { s.daemonSets = 24 }),
		with("tenants", func(s *shape) { s.tenants = true }),
		with("stale", func(s *shape) { s.staleShare = 0.5 }),
		with("full", func(s *shape) { s.cpuShare = 0.95 }),
		// With few Pods, the time of impact goes into the Pods that each namespace could create in each class.
		with("idle", func(s *shape) {
			s.pools, s.reservedPools, s.classes, s.daemonSets = 40, 20, 100, 1
			s.workloadsPerNamespace, s.replicas, s.statefulShare = 1, []int{0}, 0
		}),
	}
}
