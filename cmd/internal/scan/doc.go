// Package scan predicts what would happen to existing Pods and workloads if their Pods were created
// again now.
//
// A [Scanner] takes every workload through admission and the scheduler's filters, and returns a [Scan]
// with a [WorkloadRecord] for each. An [Audit] lists the problems of a Scan by release, and
// [Scanner.PredictChange] compares the scans before and after a change. A [ServerScanner] runs both
// inside the server. To run admission on one object without a scan, use package evaluate.
//
// The package has no admission or scheduling rules of its own and never writes to the cluster.
// affinityctl and the server both use it, so they produce the same PolicyReports.
//
// # The stages of a scan
//
// Start reading at Scanner.run in scan.go. Each stage is a package in this directory, and the other
// packages here are their helpers. A stage imports only those before it, and does not change their
// results. This package joins those results, which keep the stages' own types. These are the outputs:
//
//   - inventory.Inventory: Pods, templates and Events, and what could not be read. The type Scenario holds
//     the assumptions of the scan: for example, that a namespace has another mode, has injection or
//     is being adopted, or that some objects have changed.
//   - admit.Admission: A verdict and the next Pod for each Pod and template, grouped by workload.
//   - restart.Predictions: Whether the next Pods would be scheduled: Running, Pending with a cause, or Unknown.
//     Unknown is the zero value, so a missing result never looks safe. triggers.go decides which
//     workloads are simulated.
//   - diagnose.Diagnosis: Typed findings without text, and one conclusion for each workload. The table in
//     severity.go gives each kind of finding its result, reason and severity. conclusion.go picks
//     the finding that decides. A workload is Unknown unless a stage shows otherwise. For a Pod
//     without a node, remedy.go tries other injections to find out whether the policy is the cause.
//   - advise.Explanations: Text and fixes. Verdicts and searches only propose a fix. offer.go applies its patch to
//     the workload, runs admit and restart on every replica, and removes the patch unless all of
//     them would run. It also builds every command that edits the cluster. disruption.go determines
//     what a restart would disrupt, such as a Job or a PodDisruptionBudget, with the same rules as
//     "drain" (surge.Losses and surge.Holds).
//   - compare.Differences: Only for a change: what the change makes worse for each Pod, template and release.
//     It compares the results of the first five stages before and after the change.
//
// The last four stages have no client, context or clock. Input that few scans need, such as
// volumes, is read on first use through stage_lookups.go.
//
// # The files of this package
//
//	scanner*.go   the input: loading objects, limiting the scan, and notes on what was not read
//	scan.go       runs the stages
//	stage_*.go    reads and trials for the stages that have no client
//	record*.go    the result: one record for each workload
//	audit*.go     the report by release, and its PolicyReports
//	impact*.go    applies a change, and compares the scans before and after it
//	server*.go    the audits and predictions that run inside the server
//
// # The two questions
//
// Where a workload may run is exact. Whether there is room today is an estimate. The stages keep
// the two apart:
//
//	stage     where may it run?                 is there room today?
//	restart   Failure, Doubt                    Failure.LacksOnlyRoom, RoomDoubt, Victims
//	diagnose  ReachOf in fit.go                 CapacityWarning in fit.go
//	compare   reach.go: a loss of nodes fails   room.go: only a new, certain shortage fails
//
// # What a scan predicts
//
//   - The scan builds the next Pod from the workload's template. It uses a running Pod to learn
//     what other mutating webhooks would add. For "adopt" and "why", admit/dry_run.go checks that
//     with a dry run. A Pod that still has scheduling gates is evaluated as it is, and not rebuilt
//     from the template.
//   - For a DaemonSet, the scan builds one pinned Pod for each node that the stored template
//     selects and tolerates. If the class contains none of those nodes, the DaemonSet counts as
//     Pending.
//   - The restart stage simulates a workload if its next Pod has other possible nodes, preferences
//     or spread than the running ones, if it is idle, or if its Pods are missing, Pending or unable
//     to return to their nodes. It also simulates a workload whose possible nodes a change alters,
//     and one whose required Pod affinity selects a workload that moves. If a simulated restart
//     fails, the stage repeats it without the class, to find out whether the class is the cause.
//   - Workloads that can use the same nodes are neighbours, in any namespace. When one moves, the
//     restart stage tests whether it and the others have room for their next rollout. A scan of one
//     namespace therefore also simulates the related workloads of the others, if the Scanner has
//     them. restart/neighbours.go explains the design.
//   - What the cluster shows takes precedence over a prediction. If a workload has missing or gated
//     Pods and a denial Event, the scan reports it as denied even though its template passes. The
//     server reads no Events, so its PolicyReports lack this finding.
//   - To write PolicyReports, the server scans one namespace at a time. Those reports show
//     conflicting constraints, but not a lack of free capacity, which depends on other namespaces.
package scan
