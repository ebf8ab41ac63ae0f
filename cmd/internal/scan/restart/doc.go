// Package restart is the third stage of a scan. It predicts whether new Pods would be scheduled: triggers.go
// and neighbours.go select the workloads, plan.go lists the Pods to replace, the placement engine restarts them
// together, and record.go stores the results.
//
// These terms are used throughout:
//
//   - A plan lists the steps of one workload's restart. Each step deletes an old Pod, creates a new one, or does both.
//   - A newcomer is a workload that the policy or a change sends to other nodes.
//   - A neighbour is a workload that can use the same nodes as a newcomer.
//   - A leader is a workload whose Pods the required Pod affinity of another workload, its follower, selects.
//   - A probe is a plan that only tests whether its Pods would fit. It takes no capacity.
//
// # The rules of the simulation
//
// A workload follows its update strategy and its quotas. If "kubectl rollout restart" does not cover its kind, it
// replaces one Pod at a time. An idle workload starts one Pod at the end.
//
//   - An edit that only removes imagePullPolicy or the annotation restartedAt starts no restart, because the API
//     server or kubectl may have added that field. In the cluster, a rollout may still start.
//   - A waiting rollout restarts if the edit resumes it, leaves OnDelete or lets more Pods stop. It then fails if a
//     new Pod finds no node, even if the stored template has that fault.
//   - After a scale-down, the Pending Pods that the controller deletes no longer count.
//   - In a revert, a Deployment keeps the running Pods whose ReplicaSet has the new template. The older templates of
//     a StatefulSet or DaemonSet are not read, so all its Pods restart.
//   - A corrected template does not replace the Pending Pod of a StatefulSet, unless the StatefulSet is Parallel or
//     uses Recreate.
//   - All Pods of a StatefulSet get the new template, including those below its partition. So a prediction can fail
//     for Pods that the rollout would skip.
//   - A Pod without a controller keeps its node, unless it is evicted or must move for a class.
//   - A rolling update that needs a ReadWriteOnce disk on two nodes counts as Pending. The result is unknown if the
//     new Pod may get the old node, or if another workload holds the disk.
//   - After a change to Nodes, a rollout that fails only after the evictions may lack room or is unknown. One that
//     already stalls is not reported, and neither is one that the rollouts of its leaders were as likely to stall before.
//   - Scheduling gates are assumed to be removed. If a change adds one to a template, the result is unknown.
//   - A new Pod gets the sidecars and requests that a running Pod has and its template lacks.
//   - Static Pods are ignored, and so are PodDisruptionBudgets during preemption.
//
// The result is also unknown if the model says that a running Pod cannot run, or if it fails in some orders of events,
// and free resources would not let it go on.
//
// Kueue's choice of a flavor is not predicted. A Deployment is assumed to keep its flavor, so a class outside that
// flavor can conflict with a nodeSelector that the template does not have.
//
// docs/reference/predictions.md#restarts has the rules that users need.
package restart
