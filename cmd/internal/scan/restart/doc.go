// Package restart is the third stage of a scan. It predicts whether new Pods would be scheduled: triggers.go
// and neighbours.go select the workloads, plan.go lists the Pods to replace, the placement engine restarts them
// together, and record.go stores the results.
//
// These terms are used throughout:
//
//   - A plan lists the steps of one workload's restart. Each step deletes an old Pod, creates a new one, or does both.
//   - A newcomer is a workload that the policy or a change sends to other nodes.
//   - A neighbour is a workload that can use the same nodes as a newcomer.
//   - A probe is a plan that only tests whether its Pods would fit. It takes no capacity.
//
// docs/reference/predictions.md#restarts has the rules of the simulation.
package restart
