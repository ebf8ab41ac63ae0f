// Package restart is the third stage of a scan. It predicts whether new Pods would be scheduled: triggers.go
// and neighbours.go select the workloads, plan.go lists the Pods to replace, the placement engine restarts them
// together, and record.go stores the results.
//
// docs/reference/predictions.md#the-simulation has the rules of the simulation.
package restart
