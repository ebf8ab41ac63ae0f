// Package restart is the third stage of a scan. It predicts whether new Pods would be scheduled: triggers.go
// and neighbours.go select the workloads, plan.go lists the Pods to replace, the placement engine restarts them
// together, and record.go stores the results.
//
// # The simulation
//
// A workload restarts in the simulation if its possible nodes, its preferences or its spread change. Another
// spelling of the same constraints does not count, unless it changes the Pod template. These workloads
// restart together, and compete for nodes with the Pods of all namespaces. Each follows its update strategy
// and its quotas. A workload that kubectl rollout restart does not cover is replaced one Pod at a time. A Pod
// without a controller keeps its node, unless it is evicted or has to move for a class. Finally, the
// simulation places one Pod for each idle workload. Scheduling gates count as removed. Preemption is
// simulated without PodDisruptionBudgets.
//
// A ReadWriteOnce disk can be attached to only one node. If a rolling update keeps the old Pod until the new
// one is ready, and the new Pod must use another node, the rollout stalls with a Multi-Attach error. That
// counts as Pending. The result is Unknown if the scheduler could also choose the old node, or if a Pod of
// another workload holds the disk. preview checks this only for an existing workload in -f.
//
// For a change to Nodes, impact also simulates the rollout of each workload whose possible nodes or topology
// domains change, even if its Pods run on other nodes. It then simulates a restart of the workloads that
// depend on those Pods through required Pod affinity. A rollout that already stalls without the change is not
// reported. If the change evicts Pods, a second simulation replaces those Pods first and then runs the
// rollouts. If a workload fails only in that simulation, its result is Capacity or Unknown.
//
// A snapshot without ResourceQuotas or LimitRanges counts as having none.
package restart
