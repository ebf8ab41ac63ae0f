package compare

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds one side of a comparison: the state before a change, or the state after it. The caller creates a
// Side with NewSide, adds its scans, releases and custom workloads, and passes both sides to Run. Each object is
// reduced to an Assessment. An admit.Item is an existing Pod or a Pod template, and its creator is the account that
// would create the Pod.

// Scan holds the results of the earlier stages for one creator.
type Scan struct {
	*diagnose.Diagnosis
	Advice    *advise.Explanations
	Trials    advise.Trials
	Simulator restart.Simulator
}

// Side holds what a comparison needs of the finished scans before or after a change. It does not keep the scans
// themselves in memory.
type Side struct {
	Access *Access
	// Delivered has the class of each HelmRelease that the server has processed, by namespace/name.
	Delivered map[string]*affinityclass.Class

	// subjects has an Assessment for every candidate creator, or only one if the subject's creator is known.
	subjects   map[*inventory.Subject][]Assessment
	releases   map[inventory.Object]Assessment
	unread     map[*inventory.Subject]error              // why a subject's volumes could not be checked against its class
	drivers    map[*inventory.Subject]restart.DriverRisk // only the risks that are not zero
	fields     map[*affinityclass.Class]classFields      // a cache
	classNodes map[*affinityclass.Class]classNodes       // a cache
	hasPods    map[owners.Key]bool                       // by workload
	custom     map[inventory.Object]customPolicy         // of the custom workloads without Pods

	footprints map[inventory.Object]*footprint // by workload or release
}

// NewSide returns a Side without results.
func NewSide(access *Access) *Side {
	return &Side{
		Access:     access,
		footprints: map[inventory.Object]*footprint{},
		Delivered:  map[string]*affinityclass.Class{},
		subjects:   map[*inventory.Subject][]Assessment{},
		releases:   map[inventory.Object]Assessment{},
		unread:     map[*inventory.Subject]error{},
		drivers:    map[*inventory.Subject]restart.DriverRisk{},
		fields:     map[*affinityclass.Class]classFields{},
		classNodes: map[*affinityclass.Class]classNodes{},
		hasPods:    map[owners.Key]bool{},
		custom:     map[inventory.Object]customPolicy{},
	}
}

// HasPods reports whether a scan has found Pods of a workload.
func (s *Side) HasPods(workload inventory.Object) bool { return s.hasPods[inventory.KeyOf(workload)] }

// AddScan adds the results for the next creator. An exemption can depend on the account that creates a Pod, so each
// side is scanned once for each account. Call AddScan in the order of Sides.Accounts, which Run matches by position.
func (s *Side) AddScan(scan Scan) {
	for _, w := range scan.Workloads {
		adviser := advise.NewForChange(scan.Diagnosis, scan.Trials, w)
		s.addWorkload(scan, w, adviser)

		// Keep the footprint of the first scan, because only that scan has all Pods. The server needs no footprints,
		// because its warnings have no fixes.
		if s.footprints[w.Object] == nil && len(w.Items) > 0 && !scan.Cluster.InServer {
			s.footprints[w.Object] = footprintOf(scan, w, adviser)
		}
		if w.HasPods() {
			s.hasPods[inventory.KeyOf(w.Object)] = true
		}
		// A release is underived if the server has not processed it yet, so its chart has not received its class.
		if w.Release != nil && !policy.Underived(w.Release) {
			s.Delivered[inventory.ReleaseName(w.Release)] = scan.Cluster.ClassOfRelease(w.Release)
		}
	}
}

// addWorkload adds the result of each Pod and template of a workload.
func (s *Side) addWorkload(scan Scan, w *admit.Workload, adviser *advise.ForChange) {
	common := Details{workload: new(w.Object), reach: scan.ReachOf(w), rolloutStall: stallOf(scan, w), failure: failureOf(scan, w)}
	common.getsNewPods = getsNewPods(scan, w)
	common.rivalsMayStay = slices.ContainsFunc(w.Items, func(it *admit.Item) bool {
		failure := scan.Restarts.Of(it).Failure
		return failure != nil && failure.RivalsMayStay
	})

	// Items lists the templates before the Pods, so iterate backwards to visit the Pods first. A template without an
	// obstacle of its own then takes that of its first Pod that has one, which ofPods holds.
	ofPods := Details{}
	shared := &Details{}
	reservations := adviseOnReservations(w, adviser)
	for _, it := range slices.Backward(w.Items) {
		details := common
		details.reservations = reservations[it.DaemonNodes]
		details.idle = it.IsIdle()
		details.goesWithNodes = goesWithItsNodes(scan, it)
		if !details.goesWithNodes {
			details.pending = obstacleOf(scan, adviser, it)
			details.roomWarning = roomWarningOf(scan, adviser, it)
		}
		if it.IsPod() {
			ofPods.pending = cmp.Or(details.pending, ofPods.pending)
			ofPods.roomWarning = cmp.Or(details.roomWarning, ofPods.roomWarning)
		} else {
			details.pending = cmp.Or(details.pending, ofPods.pending)
			details.roomWarning = cmp.Or(details.roomWarning, ofPods.roomWarning)
		}

		assessment := s.assessExisting(scan, it, &details)
		addRestart(scan, it, &assessment, &details)

		// The Pods of a workload usually have equal details, so consecutive items share one copy.
		if details != *shared {
			shared = new(details)
		}
		assessment.Details = shared

		s.subjects[it.Subject] = append(s.subjects[it.Subject], assessment)
		if err := scan.UnreadVolumes[it.Object]; err != nil {
			s.unread[it.Subject] = err
		}
		if risk := scan.Restarts.Of(it).DriverRisk; risk.Gaps != nil {
			s.drivers[it.Subject] = risk
		}
	}
}

// getsNewPods reports whether the change asks for new Pods of a workload. Those that join a queue do not count, because they
// only have to wait.
func getsNewPods(scan Scan, w *admit.Workload) bool {
	isEdited := slices.ContainsFunc(w.Templates(), func(it *admit.Item) bool { return it.TemplateOf.GetsNewPods() })
	return isEdited && !slices.ContainsFunc(w.Items, func(it *admit.Item) bool {
		failure := scan.Restarts.Of(it).Failure
		return failure != nil && failure.IsQueued
	})
}

// obstacleOf returns why the new Pod of a Pod or template would stay Pending, or nil.
func obstacleOf(scan Scan, adviser *advise.ForChange, it *admit.Item) *obstacle {
	fact := scan.Obstacle(it)
	advice := adviser.OnObstacle(&fact)
	if advice == nil {
		return nil
	}
	return &obstacle{Advice: *advice, cause: fact.Cause, isShortage: fact.IsShortage(), volumes: volumeAccessOf(scan, &fact)}
}

// stallOf returns why the rollout of a workload stalls on the changed nodes, or "". For the scan before the change,
// it returns why the rollout stalls already.
func stallOf(scan Scan, w *admit.Workload) restart.CauseKind {
	if !scan.Cluster.IsAfterChange() {
		return scan.Simulator.StallBeforeChange(w)
	}

	for _, it := range w.Items {
		failure := scan.Restarts.Of(it).Failure
		if failure != nil && failure.Trigger == restart.NodesChange {
			return failure.Cause.Kind
		}
	}
	return ""
}

// failureOf returns the conclusion about a workload if its Pods would stay Pending, and that is a problem.
// Otherwise the result is zero.
func failureOf(scan Scan, w *admit.Workload) Regression {
	c := scan.Summaries[w].Conclusion
	if c.Outcome != diagnose.OutcomePending || c.Finding.Severity != diagnose.Problem {
		return Regression{}
	}
	return Regression{Result: c.Finding.Result(), Severity: diagnose.Problem, Reason: c.Finding.Reason}
}

// assessExisting returns the verdict on a Pod or template, and what holds for the Pod where it runs. It also sets
// the fields and the verdict in details.
func (s *Side) assessExisting(scan Scan, it *admit.Item, details *Details) Assessment {
	var assessment Assessment
	if it.Governed {
		assessment = assessVerdict(it.Effect, it.Review.Verdict)
		assessment.Outside = it.Outside
		assessment.Injected = assessment.Injected || isInjectedThroughTemplate(scan.Cluster, it)
		details.fields = s.fieldsOf(scan.LimitOf(it))
		details.hiddenViolation, details.runtimeConflict = findHiddenViolation(scan, it), findRuntimeConflict(scan, it)
		details.classNodes = s.classNodesOf(scan.Cluster, scan.LimitOf(it))

		reserved := diagnose.ReservedFor(scan.Cluster, it)
		if reserved != nil && !it.IsReplacedByChange() { // a replaced Pod leaves its node anyway
			assessment.Reserved = reserved.Name()
		}
	} else {
		assessment = Assessment{Verdict: it.Verdict, Message: it.Message}
	}

	// Record the forbidden nodes that an unscheduled Pod can reach, even if the scan reports only its verdict. Otherwise
	// a change that only corrects the verdict would be blamed for those nodes.
	switch reach := scan.ForbiddenReach(it); reach.Kind {
	case diagnose.Stale:
		assessment.Stale = advise.DescribeStale(&reach)
		details.reachesReserved = reach.Class != nil
		details.stale = scan.Advice.OnFact(&reach)
	case diagnose.StaleOutside:
		details.reachesOutside = true
		details.stale = scan.Advice.OnFact(&reach)
		assessment.Outside = details.stale != nil
	}

	assessment.Evicted, assessment.Mismatch = describeLoss(scan.Cluster, it)
	details.nodeIsDeleted = isOnDeletedNode(scan.Cluster, it)
	details.daemonNodes = daemonNodesOf(it)
	if it.HasComplaint() {
		details.verdict = new(scan.Advice.OnItem(it))
	}
	return assessment
}

// isInjectedThroughTemplate reports whether the change gives the DaemonSet of a Pod a new template, into which a class
// was injected. The Pod is then evaluated as that template. Its verdict shows no injection, because the template
// already has the class.
func isInjectedThroughTemplate(c *inventory.Cluster, it *admit.Item) bool {
	isReplacedDaemonPod := it.IsDaemonPod() && it.IsReplacedByChange()
	if !isReplacedDaemonPod || !c.Settings(it.Object.Namespace).Inject {
		return false
	}

	return affinityclass.RecordedInjection(it.PodAnnotations()) != nil // these are the annotations of the new template
}

// addRestart adds what would happen to the new Pod of a Pod or template. It edits both assessment and details, and
// expects details.pending, details.roomWarning and details.fields to be set already.
func addRestart(scan Scan, it *admit.Item, assessment *Assessment, details *Details) {
	assessment.describeObstacles(details)

	result := scan.RestartOf(it)
	if result.Victims != nil && scan.KindOfPreemption(it) == diagnose.Preempts {
		details.preempts = new(advise.OfPreemption(it, scan.LimitOf(it), result))
		assessment.Preempts = details.preempts.Problem
	}

	if staysPending := details.pending != nil; !staysPending && result.Doubt != "" {
		details.unknown = new(advise.OfUnknownRestart(result))
		details.doubted = doubtedPodOf(scan, it, assessment.Class, details.fields)
		assessment.Unknown = details.unknown.Problem
	}
}

// doubtedPodOf identifies the new Pod of a Pod or template whose restart has an unknown result.
func doubtedPodOf(scan Scan, it *admit.Item, class string, fields classFields) doubtedPod {
	change := scan.Cluster.Change
	onChangedNodes := len(change.Nodes) > 0 && change.IsAfter
	if !it.HasNextPod() { // no new Pod can be built, so its class stands in for its spec
		return doubtedPod{onChangedNodes: onChangedNodes, class: class, fields: fields}
	}

	next := scan.NextPodOf(it)

	// Replace the node constraints with their effect on each node, because another spelling of them changes nothing for
	// the scheduler. Keep them if another admission plugin may read them.
	var ratings []byte
	dependsOnPlugin := len(it.Workload.PluginAnnotations) > 0 || it.Workload.Plugins().Needed
	if !dependsOnPlugin && scan.Cluster.UnreadNodes() == nil {
		rate := constraints.NewRater(next)
		for _, node := range scan.Cluster.Nodes() {
			ratings = fmt.Append(ratings, rate(node))
		}
		constraints.CopyNodeConstraints(&next.Spec, &corev1.PodSpec{})
	}

	spec, _ := json.Marshal(next.Spec, json.Deterministic(true)) // plain data cannot fail
	return doubtedPod{onChangedNodes: onChangedNodes, specDigest: sha256.Sum256(append(spec, ratings...))}
}

func assessVerdict(e *admit.Effect, v *review.Verdict) Assessment {
	return Assessment{
		Verdict:  e.Verdict,
		Reason:   e.Reason,
		Code:     e.Code,
		Message:  e.Message,
		Injected: e.Injected,
		Prefers:  cmp.Or(v.Facts.Injection, &affinityclass.Injection{}).PreferredClass,
		Class:    v.Facts.Class(),
		Release:  v.Facts.Release,
	}
}

// AddRelease adds a release, if it has a class. evaluate returns its verdict as if it were created now.
func (s *Side) AddRelease(c *inventory.Cluster, release *lineage.Object, evaluate func() review.Verdict) {
	if release.Release.Remote || release.Release.Terminating || policy.OfRelease(release).Class == "" {
		return
	}

	var v review.Verdict
	details := &Details{}
	effect := admit.Ungoverned(c, release.Namespace) // nil if the namespace is known to be governed
	if effect != nil {
		v = review.Verdict{Kind: effect.Verdict, Message: effect.Message}
	} else {
		v = evaluate()
		effect = admit.Governed(&v)
		details.fields = s.fieldsOf(nodelimit.Of(c.State.Policy(), release.Namespace, &v))
	}
	details.verdict = new(advise.OfVerdict(&v))

	assessment := assessVerdict(effect, &v)
	assessment.Release = release
	assessment.Details = details
	s.releases[inventory.ReleaseObject(release)] = assessment

	object, class := inventory.ReleaseObject(release), policy.OfRelease(release).Class
	s.footprints[object] = &footprint{class: class, named: class, namedBy: object, isWritten: true}
}
