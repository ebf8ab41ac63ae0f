// Package audit evaluates existing Pods and workload templates as if they were being created now.
//
// An [Evaluator] runs the admission logic of package review on one object. An [Audit] uses it to
// list the problems in a namespace or cluster. An [Impact] uses it to predict which verdicts a
// policy change would alter. A [Replica] runs both inside the server.
//
// The package has no admission rules of its own and never writes to the cluster. affinityctl and the
// server both use it, so they produce the same PolicyReports.
package audit
