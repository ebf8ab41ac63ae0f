package diagnose

import (
	"github.com/cozystack/affinityclass/webhook/review"
)

// The reasons of findings. "Fails on" gives the value of --fail-on with which the finding makes
// affinityctl audit fail.
//
//reference:table findings
const (
	// ReasonVolumeOutsideClass means that no node of the class can reach a bound volume. Follow the printed fix, and
	// then replace the Pending Pod. See docs/troubleshooting.md#replace-a-pending-pod.
	//
	// For StatefulSets and known operators, the check also covers claims that no Pod currently mounts. The finding is
	// only a warning while `audit` or `warn` mode admits the Pod outside its class. `impact` also warns about
	// unmounted claims that belong to no workload.
	//
	// Fails on: `pending`.
	ReasonVolumeOutsideClass review.Reason = "VolumeOutsideClass"

	// ReasonNoNodeInClass means that a recreated Pod would move into a class without nodes.
	//
	// It is a problem if a Pod that runs now could not be replaced for this reason.
	//
	// Fails on: `pending`, if it is a problem.
	ReasonNoNodeInClass review.Reason = "NoNodeInClass"

	// ReasonPendingInClass means that the policy keeps a Pod Pending, now or when the Pod is recreated, or leaves a
	// DaemonSet no node. See docs/reference/predictions.md#the-cause-of-a-pending-pod.
	//
	// It also covers a Pod with a class for which its autoscaler refuses to add a node.
	//
	// Fails on: `pending`.
	ReasonPendingInClass review.Reason = "PendingInClass"

	// ReasonDriverMissing means that a Pod cannot start, because its node lacks the CSI driver of one of its volumes.
	//
	// For a Pod that waits for a new volume, that is the node which the scheduler has selected for the claim. It is
	// not reported for a node that is not ready, or that joined in the last five minutes.
	//
	// Fails on: `pending`.
	ReasonDriverMissing review.Reason = "DriverMissing"

	// ReasonMayStayPending means that a recreated Pod may not start at the moment, for example because its class is
	// full.
	//
	// The template's own constraints for the class may also keep it Pending. `adopt` also reports a Pod that may take
	// capacity that another namespace needs. The finding also covers an idle workload that could not start, and a
	// build or a Job that waits for others to finish. Only `why` tries the next rollout of a workload that does not
	// move.
	//
	// Fails on: never.
	ReasonMayStayPending review.Reason = "MayStayPending"

	// ReasonWouldPreempt means that the scheduler would evict the named Pods for a new one.
	//
	// The result is `Preempts` if they would not run again, and otherwise `Capacity`.
	//
	// Fails on: `capacity`.
	ReasonWouldPreempt review.Reason = "WouldPreempt"

	// ReasonMayLackRoom means that a restart would succeed on empty nodes, but may find no room today.
	//
	// Usually the order in which Pods are scheduled decides. It also covers a workload that can move or scale up, but
	// whose next rollout would find no node for its extra Pod. See docs/reference/predictions.md#restarts.
	//
	// Fails on: `capacity`.
	ReasonMayLackRoom review.Reason = "MayLackRoom"

	// ReasonSchedulingUnknown means that the restart could not be predicted. See
	// docs/reference/predictions.md#restarts.
	//
	// It is a note for a workload without Pods and for a Pod whose claim has no volume yet. Otherwise it is a problem
	// in an adoption.
	//
	// Fails on: `unknown`, unless it is a note.
	ReasonSchedulingUnknown review.Reason = "SchedulingUnknown"

	// ReasonNotSpread means that a workload is not spread as its class asks. If its Pods predate the spread, restart
	// them.
	//
	// If they have a strict spread and are still in one domain, their volumes or the class keep them there. See
	// docs/reference/rules.md#spread.
	//
	// Fails on: never.
	ReasonNotSpread review.Reason = "NotSpread"

	// ReasonConstraintNotInTemplate means that the result depends on a constraint that another admission plugin added
	// to the Pods, and that their template lacks. Run `affinityctl why` to find out whether it is still added.
	//
	// See docs/reference/rules.md#other-admission-plugins.
	//
	// Fails on: `unknown`, if it leaves the result unknown.
	ReasonConstraintNotInTemplate review.Reason = "ConstraintNotInTemplate"

	// ReasonRejectedByAdmission means that a quota or another admission plugin rejects the Pod, so it is never created.
	//
	// For example, the Pod exceeds a ResourceQuota or a LimitRange, or its PriorityClass does not exist. `impact` also
	// checks the Pod Security level of its namespace, and that its ServiceAccount exists. In `adopt` and `why`, a dry
	// run can show that a plugin rejects the Pod once it has the constraints of its class.
	//
	// Fails on: `denied`, only in `adopt` and `impact`.
	ReasonRejectedByAdmission review.Reason = "RejectedByAdmission"

	// ReasonNamespaceAnnotation means that the Namespace has an annotation of an optional admission plugin, which
	// had no effect on a dry run.
	//
	// Fails on: never.
	ReasonNamespaceAnnotation review.Reason = "NamespaceAnnotation"

	// ReasonBlocksRecovery means that a node agent or cert-manager is in a `deny` namespace. See
	// docs/guides/tenants.md#node-agents-and-cert-manager.
	//
	// That workload then depends on the server, which may itself need the workload in order to recover from an outage.
	//
	// Fails on: never.
	ReasonBlocksRecovery review.Reason = "BlocksRecovery"

	// ReasonTemplateOutdated means that the policy has changed, so a restart would give a DaemonSet other nodes.
	// Restart it to follow the policy.
	//
	// The finding says how many nodes it would gain and lose. It is also reported if the DaemonSet's Pods would be
	// denied on reserved nodes that are yet to join. See docs/reference/rules.md#daemonsets-and-new-reservations.
	//
	// Fails on: never.
	ReasonTemplateOutdated review.Reason = "TemplateOutdated"

	// ReasonPodsMissing means that a controller cannot create Pods, for example because of a quota.
	//
	// Fails on: never.
	ReasonPodsMissing review.Reason = "PodsMissing"

	// ReasonPendingAnyway means that a Pod would be Pending without its class too. This is only a note.
	//
	// Fails on: never.
	ReasonPendingAnyway review.Reason = "PendingAnyway"

	// ReasonNoDaemonNodes means that no node accepts the Pods of a DaemonSet, and its class is not the cause.
	//
	// Only `why` reports a DaemonSet in an excluded namespace, or one that waits for nodes of another operating system,
	// another architecture or an empty class with `scalesFromZero`.
	//
	// Fails on: never.
	ReasonNoDaemonNodes review.Reason = "NoDaemonNodes"

	// ReasonAwaitingNodePool means that an autoscaler is adding a node for a Pod, or may add one.
	//
	// That includes a Karpenter NodePool and the autoscaler of a class with `scalesFromZero`. It is a warning for the
	// replacement of a running Pod, for a kind of node that the class does not have, and in a proposed change.
	// Otherwise it is a note.
	//
	// Fails on: `capacity`, unless it is a note.
	ReasonAwaitingNodePool review.Reason = "AwaitingNodePool"

	// ReasonPodsDenied means that Events show that a workload's Pods are denied, although its template passes. Another
	// webhook or a queue changes them.
	//
	// If the template could not be evaluated, the finding only quotes the denial. If the Pods' owner is of an unknown
	// kind, a violation in the last 35 minutes is a warning. Any other denial in that time is a note, as for a missing
	// class, or for a Pod that has no owner or that a Service owns. A failed HelmRelease gets the warning if no
	// workload shows the denial, as with a hook that is a bare Pod.
	//
	// An operator's resource keeps the note after a fix, because the denied Pod may be a helper that has no template.
	// An OpenKruise DaemonSet or BroadcastJob loses it once its template passes and it has a newer Pod.
	//
	// Fails on: `missing`, unless it is a note.
	ReasonPodsDenied review.Reason = "PodsDenied"

	// ReasonClassChangeStuck means that the upgrade of a release to a new class failed, was rolled back or is
	// suspended.
	//
	// Fails on: `stuck`.
	ReasonClassChangeStuck review.Reason = "ClassChangeStuck"

	// ReasonClassChangeRunning means that the upgrade of a release to a new class is in progress.
	//
	// Fails on: never.
	ReasonClassChangeRunning review.Reason = "ClassChangeRunning"

	// ReasonSchemaClosed means that a release has failed, because its chart's values schema rejects the class.
	//
	// The schema rejects `affinityClass`, `_scheduling` or the tenant's `_namespace`. During a class change, this is
	// reported as `ClassChangeStuck`.
	//
	// Fails on: `stuck`.
	ReasonSchemaClosed review.Reason = "SchemaClosed"

	// ReasonJobBlocked means that a Job's Pods are denied, and its template is immutable. Fix its owner, then delete
	// the Job.
	//
	// Fails on: `stuck`.
	ReasonJobBlocked review.Reason = "JobBlocked"

	// ReasonClassIgnored means that a class annotation is in an ungoverned namespace or is overridden by a higher
	// owner or the Pod template, or a key is unknown or misplaced.
	//
	// See docs/reference/messages.md#mistakes.
	//
	// Fails on: `ineffective`.
	ReasonClassIgnored review.Reason = "ClassIgnored"

	// ReasonNoPodInRelease means that a release has a class, but no Pod's owners lead to that release. If its operator
	// sets no owner references, use a default class and injection.
	//
	// A release that only has the default class is reported only if there are also Pods without a release or class.
	//
	// Fails on: `ineffective`.
	ReasonNoPodInRelease review.Reason = "NoPodInRelease"

	// ReasonHookWithoutRelease means that a Helm hook has no Flux label and no class, so the class of its release
	// does not apply. See docs/guides/charts.md#hooks.
	//
	// Fails on: `ineffective`.
	ReasonHookWithoutRelease review.Reason = "HookWithoutRelease"

	// ReasonForeignPod means that a Pod runs on a node that is reserved for others.
	//
	// Excluded namespaces, exempt Pods, ungoverned DaemonSets and the node agents that the server skips are left out.
	// `status` warns with `ReservationOpen` about the namespaces from which that can happen.
	//
	// Fails on: `foreign`.
	ReasonForeignPod review.Reason = "ForeignPod"

	// ReasonStaleConstraints means that a Pending Pod keeps its old constraints, and can be scheduled on nodes that
	// its namespace may not use.
	//
	// Those are the nodes outside its allowed classes, and those that are reserved for others.
	//
	// Fails on: `warned`.
	ReasonStaleConstraints review.Reason = "StaleConstraints"
)

// The reasons of the findings that come from verdicts. A workload that is blocked has its verdict's
// reason.
//
//reference:table findings
const (
	// ReasonWouldBeDenied means that the workload is not blocked now, but would be if it were created again or
	// scaled up.
	//
	// Fails on: `missing`, or `denied` for a running Pod.
	ReasonWouldBeDenied review.Reason = "WouldBeDenied"

	// ReasonTolerated means that the workload's Pods are admitted despite a violation.
	//
	// Fails on: `denied`, or `warned` if its class or `--mode` only warns.
	ReasonTolerated review.Reason = "Tolerated"

	// ReasonOutsideClass means that an admitted Pod runs on a node outside its class, or a Pending Pod with old
	// constraints can start on one.
	//
	// If the nodes were not read, it means that a running Pod lacks the constraints of its class.
	//
	// Fails on: `outside`, if the nodes were read.
	ReasonOutsideClass review.Reason = "OutsideClass"
)

// ReasonKueueFlavor means that a workload that Kueue admitted is denied or Pending because of its node constraints,
// which include those of its flavor.
//
// `status`, `workloads` and `why` report it.
//
// Fix: Put the class's `nodeSelector` in each Pod template, or use a queue whose flavors are inside the
// class. See docs/guides/integrations.md#kueue.
//
//reference:table affinityctl
const ReasonKueueFlavor review.Reason = "KueueFlavor"
