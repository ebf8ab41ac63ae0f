package diagnose

import (
	"cmp"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds out by trial what would give a node to a Pod that has none, and whether the policy is the cause.
//
// The restart stage repeats a failure without the policy, which shows whether something that is injected stops the Pod.
// It cannot show that something is missing: a database on a tainted pool is Pending without any policy too. So each
// trial gives the Pod another injection. findRemedy lists the trials.
//
// An injection is what the mutating webhook adds to a Pod, such as the node constraints and tolerations of its class.
// An admit.Item is an existing Pod or a Pod template. BlameOther means that its Pod would be Pending without its class too.

// Trials simulates a workload with another injection, or its next rollout. restart.Simulator implements it.
type Trials interface {
	InjectionTrial(source *admit.Item) func(*affinityclass.Injection) bool
	PredictRollout(*admit.Workload) restart.Predictions
}

// Remedy has the results of the trials for a workload whose new Pods find no node.
type Remedy struct {
	// ByPolicy is true if the trials show that the policy is the cause.
	ByPolicy bool
	// Withheld is true if the Pods need the class that they do not get, because they are admitted with a violation.
	Withheld bool
	// Excluded is true if the Pods need the reserved nodes that injection keeps them off.
	Excluded bool
	// Forbidden is a class that would help, and that the namespace may not use. Unless Excluded is true, the workload would
	// also have to name it.
	Forbidden *affinityclass.Class
	// Classes would help if the workload named one of them. The namespace may use them.
	Classes []*affinityclass.Class
	// Suitable is set if no node suits the Pods. It has the classes that they need for one, whether or not it has room now.
	// The namespace may use them.
	Suitable []*affinityclass.Class
	// LostTaint is a taint that earlier Pods tolerated by injection, and that stops the new ones.
	LostTaint string

	// Taints keep the Pods off the nodes that would otherwise suit them. They are set only for a CauseTaint and for NoDaemonNodes.
	Taints []corev1.Taint
	// HasReservingTaint is true if a class reserves its nodes with one of the Taints.
	HasReservingTaint bool
	// Device is set if the Pods need a device that only the reserved nodes of another class have.
	Device *ReservedDevice
}

const (
	// maxClassTrials limits the classes that are simulated for one workload.
	maxClassTrials = 16
	// maxOptionalWork limits the searches of a scan that try classes only to improve the advice, because a full cluster
	// can have thousands. A search costs its classes times the nodes. The limit never changes a result or a severity.
	maxOptionalWork = 30_000
)

// findRemedies fills d.remedies. The Pods and the template of a built-in workload share one search.
func findRemedies(d *Diagnosis) {
	fails := func(it *admit.Item) bool { return d.Restarts.Of(it).Failure != nil }
	for _, w := range d.Workloads {
		if !slices.ContainsFunc(w.Items, fails) {
			continue
		}

		// A Pod that is Pending now shows the failure best.
		failing := slices.DeleteFunc(slices.Clone(w.Items), func(it *admit.Item) bool { return !fails(it) })
		pending := slices.DeleteFunc(slices.Clone(failing), func(it *admit.Item) bool { return !it.IsUnschedulable() })

		byRole := map[*review.Request]Remedy{}
		for _, it := range slices.Concat(pending, failing) {
			role := cmp.Or(w.Template(), it).Request
			if _, searched := byRole[role]; !searched {
				remedy := findRemedy(d, it)
				remedy.Taints = findBlockingTaints(d, it)
				remedy.HasReservingTaint = slices.ContainsFunc(remedy.Taints, func(t corev1.Taint) bool {
					return taints.IsReservedWith(t, d.Cluster.Policy().Exclusive())
				})
				byRole[role] = remedy
			}
			d.remedies[it] = byRole[role]
		}
	}
}

// findRemedy runs the trials for a Pod or template whose new Pod finds no node. It leaves the taints to its caller.
func findRemedy(d *Diagnosis, it *admit.Item) Remedy {
	if d.Restarts.Of(it).Failure.Cause.IsRejection() { // no class or toleration gets the Pod created
		return Remedy{}
	}
	if class := neededReservation(d, it); class != nil {
		return Remedy{ByPolicy: true, Excluded: true, Forbidden: class}
	}

	// The controller of a DaemonSet chooses the nodes, so no injection gives one of its Pods another.
	isPerNode := it.Workload.Kind == inventory.DaemonSet || it.IsDaemonPod()
	if isPerNode || !it.HasNextPod() {
		return Remedy{}
	}

	s := newRemedySearch(d, it)
	var remedy Remedy
	for _, trial := range []func() Remedy{s.tryWithheld, s.tryLostTolerations, s.tryNeededClass, s.tryCutOffClass} {
		if remedy = trial(); remedy.ByPolicy {
			break
		}
	}

	mayNeedClass := s.noNodeSuits && !s.hasClass
	needsAdvice := remedy.ByPolicy || it.IsUnschedulable() || len(s.lostTolerations) > 0 || mayNeedClass
	if needsAdvice && d.MayTryClasses() {
		mayOffer := func(class *affinityclass.Class) bool {
			return !class.Terminating() && classref.Works(class, s.nsPolicy, d.Cluster.Policy(), d.Cluster.Nodes(), nil) && d.MayOffer(it, class)
		}
		remedy.Classes = s.helpfulClasses(func(class *affinityclass.Class) bool {
			return (remedy.ByPolicy || s.hasReasonToName(class)) && mayOffer(class)
		})
		if s.noNodeSuits {
			remedy.Suitable = s.openingClasses(func(class *affinityclass.Class) bool { return s.needsNodesOf(class) && mayOffer(class) })
		}
	}

	// A pool that the workload has never used is no reason for a grant, as long as it may name another class.
	if hasChoice := len(remedy.Classes)+len(remedy.Suitable) > 0; hasChoice && !s.hasUsed(remedy.Forbidden) {
		remedy.Forbidden = nil
	}
	if len(remedy.Classes) == 0 { // otherwise the fix names the class
		remedy.Device = s.findReservedDevice()
		remedy.Forbidden = cmp.Or(remedy.Forbidden, s.findForbiddenPool())
	}
	return remedy
}

// hasReasonToName reports whether the Pod's class is the cause, or the Pod needs something of another class. A
// successful trial is no reason: any idle pool has room, and a class with one node satisfies any spread.
func (s *remedySearch) hasReasonToName(class *affinityclass.Class) bool {
	cause := s.failure.Cause
	isOwnSpread := func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == cause.Term }
	if cause.Kind == restart.CauseSpread && slices.ContainsFunc(s.uninjected.Spec.TopologySpreadConstraints, isOwnSpread) {
		return false
	}

	isBlamedOnClass := s.hasClass && s.failure.Blame != restart.BlameOther
	return isBlamedOnClass || s.needsNodesOf(class)
}

// needsNodesOf reports whether the Pod requests a device, or is tied to nodes of a class that it cannot use.
func (s *remedySearch) needsNodesOf(class *affinityclass.Class) bool {
	runsThere := slices.ContainsFunc(s.item.Workload.Items, func(it *admit.Item) bool {
		node := s.Cluster.Node(it.Node)
		return node != nil && class.Has(node) && len(taints.Blocking(class, node)) == 0
	})
	selectsIt := len(class.Check(affinityclass.ConstraintsOf(&s.uninjected.Spec))) == 0
	isKeptOffAllNodes := s.noNodeSuits && s.failure.Cause.Kind != restart.CauseResource
	needsItsNodes := isKeptOffAllNodes && (runsThere || selectsIt || hasPinnedVolume(s.Diagnosis, s.uninjected))
	requestsDevice := len(fixbuilder.DevicesOf(&s.uninjected.Spec)) > 0
	return needsItsNodes || requestsDevice
}

// hasUsed reports whether the workload still runs on the reserved nodes of a class, or has lost one of its
// tolerations. It returns false for nil.
func (s *remedySearch) hasUsed(class *affinityclass.Class) bool {
	if class == nil {
		return false
	}
	isLost := func(t corev1.Toleration) bool {
		return slices.ContainsFunc(s.lostTolerations, func(lost corev1.Toleration) bool { return lost.MatchToleration(&t) })
	}
	all, _ := affinityclass.Inject(&corev1.Pod{}, class) // an empty Pod gets every toleration
	return class == ReservedFor(s.Cluster, s.item) || all != nil && slices.ContainsFunc(all.Tolerations, isLost)
}

// MayOffer reports whether a fix may move a workload to a class. It checks what a trial does not show: that the workload
// keeps its platform, and does not occupy nodes whose devices it does not request.
func (d *Diagnosis) MayOffer(it *admit.Item, class *affinityclass.Class) bool {
	pod := nextpod.WithoutInjection(podrequest.Pod(it.Current().Request, it.Current().FullSpec))
	matches := constraints.NewMatcher(pod)
	selects := func(node *corev1.Node) bool { return matches(node) && reachesVolumes(d, pod, node) }

	policies := d.Cluster.Policy()
	requestsDevice := len(fixbuilder.DevicesOf(&pod.Spec)) > 0 || len(pod.Spec.ResourceClaims) > 0
	wastesDevices := !requestsDevice && classref.WastesDevices(class, policies.NamespacePolicy(it.Object.Namespace), policies, d.Cluster.Nodes(), selects)
	return !wastesDevices && d.KeepsPlatform(it, class)
}

// MayTryClasses counts one search among all classes against maxOptionalWork, and reports whether it may run.
func (d *Diagnosis) MayTryClasses() bool {
	spent := d.optionalWork
	d.optionalWork += len(d.Cluster.Policy().Names()) * len(d.Cluster.Nodes())
	return spent < maxOptionalWork
}

// remedySearch holds the input of the trials for one Pod or template. No trial changes it.
type remedySearch struct {
	*Diagnosis
	item            *admit.Item
	failure         *restart.Failure
	nsPolicy        *policy.NamespacePolicy
	uninjected      *corev1.Pod            // the new Pod without any injection
	classes         []*affinityclass.Class // those that apply to it
	lostTolerations []corev1.Toleration    // injected into existing Pods of the workload, but not into the new one

	hasClass    bool
	noNodeSuits bool                                       // it would have no node even in an empty and healthy cluster
	simulation  func() func(*affinityclass.Injection) bool // prepared on first use
}

func newRemedySearch(d *Diagnosis, it *admit.Item) *remedySearch {
	failure := d.Restarts.Of(it).Failure
	policies := d.Cluster.Policy()
	s := &remedySearch{
		Diagnosis:   d,
		item:        it,
		failure:     failure,
		nsPolicy:    policies.NamespacePolicy(it.Object.Namespace),
		uninjected:  d.NextPod(admit.Replica{Source: it, Name: failure.Pod.Name}, admit.WithoutClass),
		classes:     policies.ExistingClasses(it.Replacement.NextFacts().Classes),
		hasClass:    d.LimitOf(it).HasClasses(),
		noNodeSuits: !slices.ContainsFunc(d.Cluster.Nodes(), suitsPod(d, failure.Pod)),
		simulation:  sync.OnceValue(func() func(*affinityclass.Injection) bool { return d.Trials.InjectionTrial(it.Replacement) }),
	}

	for _, other := range it.Workload.Items {
		record := affinityclass.RecordedInjection(other.PodAnnotations())
		if record == nil {
			continue
		}
		for _, past := range record.Tolerations {
			isSame := func(t corev1.Toleration) bool { return t.MatchToleration(&past) }
			if !slices.ContainsFunc(failure.Pod.Spec.Tolerations, isSame) && !slices.ContainsFunc(s.lostTolerations, isSame) {
				s.lostTolerations = append(s.lostTolerations, past)
			}
		}
	}
	return s
}

// opensNode reports whether an injection lets the Pod use a node that it cannot use now.
func (s *remedySearch) opensNode(injection *affinityclass.Injection) bool {
	pod := *s.uninjected
	injection.Apply(&pod)
	return gainsNode(s.Diagnosis, s.failure.Pod, &pod)
}

// helps reports whether more Pods find a node with an injection.
func (s *remedySearch) helps(injection *affinityclass.Injection) bool {
	return s.opensNode(injection) && s.simulation()(injection)
}

// openingClasses returns the first few candidate classes that let the Pod use another node. It skips the Pod's own classes.
func (s *remedySearch) openingClasses(isCandidate func(*affinityclass.Class) bool) (opening []*affinityclass.Class) {
	policies := s.Cluster.Policy()
	all := policies.ExistingClasses(classref.DefaultFirst(policies.Names(), s.nsPolicy))
	for _, class := range s.CurrentFirst(s.item.Workload, all) {
		mayRunTrial := s.item.Governed && len(opening) < maxClassTrials
		if !mayRunTrial || slices.Contains(s.classes, class) || !isCandidate(class) {
			continue
		}
		if injection, err := affinityclass.Inject(s.uninjected, class); err == nil && s.opensNode(injection) {
			opening = append(opening, class)
		}
	}
	return opening
}

// helpfulClasses returns those of the openingClasses in which more Pods find a node.
func (s *remedySearch) helpfulClasses(isCandidate func(*affinityclass.Class) bool) []*affinityclass.Class {
	return slices.DeleteFunc(s.openingClasses(isCandidate), func(class *affinityclass.Class) bool {
		injection, _ := affinityclass.Inject(s.uninjected, class) // openingClasses has checked the error
		return !s.simulation()(injection)
	})
}

// CurrentFirst moves to the front the classes on whose nodes most Pods of a workload run, because to name such a class
// moves the fewest Pods. It sorts in place, and otherwise keeps the order.
func (d *Diagnosis) CurrentFirst(w *admit.Workload, classes []*affinityclass.Class) []*affinityclass.Class {
	pods := map[*affinityclass.Class]int{}
	for _, it := range w.Items {
		node := d.Cluster.Node(it.Node)
		for _, class := range classes {
			if node != nil && class.Has(node) {
				pods[class]++
			}
		}
	}
	slices.SortStableFunc(classes, func(a, b *affinityclass.Class) int { return pods[b] - pods[a] })
	return classes
}

// firstForbidden returns the first of the classes that the namespace may not name, or nil. It prefers one that the
// workload has used.
func (s *remedySearch) firstForbidden(classes []*affinityclass.Class) *affinityclass.Class {
	mayName := func(class *affinityclass.Class) bool { return classref.MayName(s.nsPolicy, class) }
	forbidden := slices.DeleteFunc(slices.Clone(classes), mayName)
	if at := slices.IndexFunc(forbidden, s.hasUsed); at >= 0 {
		return forbidden[at]
	}
	return cmp.Or(forbidden...)
}

// tryWithheld gives a Pod that is admitted with a violation the classes that apply to it.
func (s *remedySearch) tryWithheld() Remedy {
	source := s.item.Replacement
	if !isTolerated(source) {
		return Remedy{}
	}

	var helps bool
	injection, err := affinityclass.Inject(s.uninjected, s.classes...)
	switch {
	case source.Reason == review.ClassNotFound || source.Reason == review.ClassInvalid:
		helps = s.noNodeSuits && s.helps(tolerateEverything)
	case len(s.classes) == 0:
		return Remedy{}
	case err != nil: // the Pod contradicts its class, and loses the tolerations along with the selector
		tolerations, _ := affinityclass.Inject(s.uninjected, s.classes[0].AsTolerations()) // without a selector, nothing conflicts
		helps = s.helps(tolerations)
	default:
		helps = s.helps(injection) || (s.classes[0].ScalesFromZero() && s.noNodeSuits)
	}
	return Remedy{ByPolicy: helps, Withheld: helps}
}

// tryLostTolerations gives the Pod the tolerations that the workload had, and none of the constraints of its class.
func (s *remedySearch) tryLostTolerations() Remedy {
	if len(s.lostTolerations) == 0 || !s.helps(&affinityclass.Injection{Tolerations: s.lostTolerations}) {
		return Remedy{}
	}
	return Remedy{ByPolicy: true, LostTaint: s.findLostTaint(), Forbidden: s.tryNeededClass().Forbidden}
}

// tryNeededClass looks for another class that the Pod depends on.
//
// That a class would help does not make the policy the cause. The cluster may be full except for that class, or the
// author may have forgotten to name it. The policy is the cause only if no node suits the Pod now, and either the
// workload has used the nodes of that class, or it is down in a class that does not suit it.
func (s *remedySearch) tryNeededClass() Remedy {
	isBlamedOnClass := s.hasClass && s.failure.Blame != restart.BlameOther
	if isBlamedOnClass || !s.noNodeSuits {
		return Remedy{}
	}

	// The Pod can gain only nodes that reach its volumes, so its data is in every class that helps.
	hasData := !s.item.IsScheduled() && s.failure.Cause.Kind != restart.CauseResource && hasPinnedVolume(s.Diagnosis, s.uninjected)
	classToLeave := ReservedFor(s.Cluster, s.item)
	if used := s.helpfulClasses(func(class *affinityclass.Class) bool { return hasData || class == classToLeave }); len(used) > 0 {
		return Remedy{ByPolicy: true, Forbidden: s.firstForbidden(used)}
	}

	isScheduled := func(it *admit.Item) bool { return it.IsScheduled() }
	isDown := s.item.IsUnschedulable() && !slices.ContainsFunc(s.item.Workload.Items, isScheduled)
	isDownInWrongClass := s.hasClass && isDown && s.failure.Cause.LacksSuitableNodes()
	return Remedy{ByPolicy: isDownInWrongClass && len(s.helpfulClasses(func(*affinityclass.Class) bool { return true })) > 0}
}

// tolerateEverything stands for tolerations of which there is no record.
var tolerateEverything = &affinityclass.Injection{Tolerations: []corev1.Toleration{{Operator: corev1.TolerationOpExists}}}

// tryCutOffClass looks for an edit of the class that has left no record, because the only Pod has been replaced. Such
// an edit shows in the class itself, which does not tolerate its own nodes or has none at the Pod's volumes.
func (s *remedySearch) tryCutOffClass() Remedy {
	if s.failure.Blame != restart.BlameOther || !s.item.Governed || !s.noNodeSuits {
		return Remedy{}
	}

	nodes := s.Cluster.Nodes()
	classes := s.classes
	if len(classes) == 0 {
		classes = s.Cluster.Policy().ExistingClasses([]string{s.nsPolicy.Default})
	}
	isCutOff := func(class *affinityclass.Class) bool {
		hasVolumes := func(node *corev1.Node) bool {
			return class.Has(node) && reachesVolumes(s.Diagnosis, s.uninjected, node)
		}
		if !slices.ContainsFunc(nodes, hasVolumes) {
			return len(s.classes) > 0 // a default that is only preferred does not keep a Pod from its volumes
		}
		return s.item.IsUnschedulable() && taints.FindMissingToleration(class, nodes) != nil
	}
	return Remedy{ByPolicy: slices.ContainsFunc(classes, isCutOff) && s.helps(tolerateEverything)}
}

// findLostTaint returns a taint that keeps the Pod off a node which would suit it with its lost tolerations, or "".
func (s *remedySearch) findLostTaint() string {
	restored := *s.uninjected
	restored.Spec.Tolerations = slices.Concat(restored.Spec.Tolerations, s.lostTolerations)
	suits := suitsPod(s.Diagnosis, &restored)

	for _, node := range s.Cluster.Nodes() {
		for _, taint := range constraints.Untolerated(node, s.failure.Pod.Spec.Tolerations) {
			if !taints.IsTransient(taint.Key) && suits(node) {
				return taint.ToString()
			}
		}
	}
	return ""
}
