// Package audit predicts what would happen to existing Pods and workloads if their Pods were created
// again now.
//
// An [Evaluator] runs the admission logic of package review on one object. A [Scanner] takes every
// workload through admission and the scheduler's filters, and returns a [Scan] with a
// [WorkloadRecord] for each. An [Audit] lists the problems of a Scan by release, and
// [Scanner.Foretell] compares the scans before and after a change. A [Replica] runs both inside the
// server.
//
// A scan passes through five stages under internal/stages: inventory, admit, restart, diagnose and advise. A
// sixth, compare, runs only for a change. Start reading at Scanner.run in scan.go.
//
// The package has no admission or scheduling rules of its own and never writes to the cluster.
// affinityctl and the server both use it, so they produce the same PolicyReports.
package audit
