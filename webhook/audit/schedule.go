package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file holds step 4 of the pipeline: the scheduler's filters run for all replicas of a workload.

// Tenants choose the number and size of replicas, so the work for one workload is bounded.
const (
	maxMissingReplicas = 1000
	maxSchedulingSteps = 200_000_000
)

// replica is one Pod of a workload.
type replica struct {
	of     *Standing // an existing Pod, or the template of a missing one
	name   string
	claims []string
}

// unfit explains why no node fits a new Pod.
type unfit struct {
	reason *placement.Reason
	pod    *corev1.Pod // as the scheduler sees it
	own    *corev1.Pod // without what the policy adds
	full   bool        // a node would fit if its resources were free
	blame  blame
	// noDaemonNodes is true for a DaemonSet that selects no node. It has no Pods, not Pending ones.
	noDaemonNodes bool
}

// blame says what keeps a Pod from being scheduled.
type blame int

const (
	blameOther      blame = iota // it would be Pending without its class too
	blameConstraint              // the constraints that its author wrote to satisfy the class
	blamePolicy                  // the class, as injected or delivered
)

// variant selects how much of the policy a new Pod has.
type variant int

const (
	withPolicy    variant = iota
	withoutPolicy         // nothing is injected or delivered
	withoutClass          // the constraints that its author wrote to satisfy the class are removed too
)

// schedule removes the Pods of a workload and places their replacements, and the missing Pods, in
// turn. Other workloads stay where they are. If a Pod does not fit, it tries again without the
// policy, to find out whether that is the cause.
func (s *scan) schedule(ctx context.Context, record *WorkloadRecord) {
	replicas := s.replicasOf(record)
	if len(replicas) == 0 || s.scanner.state.Unread("", state.Node) != nil {
		return
	}
	found := s.fit(ctx, record, replicas, withPolicy)
	// A Pod that stays on its node can reach its volumes, so they are rarely read.
	if slices.ContainsFunc(found, func(f fitted) bool {
		return len(f.claims) > 0 && (f.node == "" || f.node != f.of.Node || !f.of.isPod())
	}) {
		s.loadVolumes(ctx, record.Object.Namespace, found, replicas)
		found = s.fit(ctx, record, replicas, withPolicy)
	}
	if !slices.ContainsFunc(found, func(f fitted) bool { return f.reason != nil }) {
		if record.Observed.Pending > 0 && countFailures(s.fit(ctx, record, replicas, withoutPolicy), false) >= record.Observed.Pending {
			for _, r := range replicas {
				s.diagnosis.pendingAnyway[r.of.Object] = true
			}
		}
		return
	}
	unconstrained, unclassed := s.fit(ctx, record, replicas, withoutPolicy), s.fit(ctx, record, replicas, withoutClass)
	for _, f := range found {
		if f.reason == nil || f.of.unfit != nil {
			continue
		}
		u := &unfit{reason: f.reason, full: f.full, pod: s.newPod(f.of.replacement, withPolicy), own: s.newPod(f.of.replacement, withoutPolicy)}
		switch failures := countFailures(found, f.full); {
		case countFailures(unconstrained, f.full) < failures:
			u.blame = blamePolicy
		case countFailures(unclassed, f.full) < failures:
			u.blame = blameConstraint
		}
		f.of.unfit = u
	}
}

// replicasOf returns the Pods that a workload has and lacks, scheduled ones first. A workload that has
// none gets one if it may create Pods later, as a CronJob does. Pods that are denied are left out.
func (s *scan) replicasOf(record *WorkloadRecord) (replicas []replica) {
	have, names := map[*Templates]int{}, map[string]bool{}
	for _, st := range record.Standings {
		if !st.isPod() {
			continue
		}
		names[st.Object.Name] = true
		for _, t := range s.scanner.controllersOf(st.subject) {
			have[t]++
		}
		if s.reachesScheduler(st) {
			replicas = append(replicas, replica{st, st.Object.Name, st.subject.claims})
		}
	}
	for _, st := range record.Standings {
		t := st.subject.templates
		if t == nil || t.controlled || !s.reachesScheduler(st) {
			continue
		}
		for _, built := range s.daemonPods[st] {
			replicas = append(replicas, replica{built, built.Node, t.claims})
		}
		for n, missing := 0, min(t.wanted-have[t], maxMissingReplicas); missing > 0 && n < t.wanted; n++ {
			if name := fmt.Sprint(st.Object.Name, "-", t.firstOrdinal+n); !names[name] {
				replicas, missing = append(replicas, replica{st, name, t.claimsOf(n)}), missing-1
			}
		}
	}
	slices.SortStableFunc(replicas, func(a, b replica) int {
		if s.isOrdered(record) {
			return cmp.Or(len(a.name)-len(b.name), cmp.Compare(a.name, b.name))
		}
		return min(len(b.of.Node), 1) - min(len(a.of.Node), 1)
	})
	return replicas
}

// isOrdered reports whether a workload creates each Pod only after the previous one is ready.
func (s *scan) isOrdered(record *WorkloadRecord) bool {
	t := s.scanner.workloads[record.Object.key()]
	return t != nil && t.ordered
}

// reachesScheduler reports whether a new Pod would be admitted, now or once its chart has the class.
func (s *scan) reachesScheduler(st *Standing) bool {
	from := st.replacement
	if from == nil || from.subject.failure != nil {
		return false
	}
	_, class := s.redelivery(from)
	return from.Verdict == review.NotGoverned || from.evaluation.next.Admits() || class != nil
}

// fitted is the result for one replica.
type fitted struct {
	replica
	node   string
	reason *placement.Reason // nil if it fits
	full   bool
}

// countFailures counts the replicas that have a conflict, and with full also those that lack capacity.
func countFailures(all []fitted, full bool) (count int) {
	for _, f := range all {
		if f.reason != nil && (full || !f.full) {
			count++
		}
	}
	return count
}

// fit places the replicas. If they cannot be evaluated, it records that and returns nothing.
func (s *scan) fit(ctx context.Context, record *WorkloadRecord, replicas []replica, with variant) []fitted {
	options := placement.ReplicaOptions{Ordered: s.isOrdered(record), Replaced: slices.Clip(s.replaced)}
	options.Scheduler, options.Limit, options.Done = s.evaluator.options.Scheduler, maxSchedulingSteps, ctx.Done()
	for _, st := range record.Standings {
		if st.Node != "" {
			options.Replaced = append(options.Replaced, types.NamespacedName{Namespace: st.Object.Namespace, Name: st.Object.Name})
		}
	}
	loaded, err := s.requestsFor(replicas, with)
	vacant, snapshot := slices.Clone(loaded), s.scanner.state.Placement()
	if err == nil && !snapshot.FitReplicas(loaded, options) {
		err = placement.ErrTooMuch
	}
	// A lack of capacity must not hide a conflict, so try again with all resources free.
	if options.Vacant = true; err == nil && slices.ContainsFunc(loaded, func(r placement.Replica) bool { return r.Reason != nil }) && !snapshot.FitReplicas(vacant, options) {
		err = placement.ErrTooMuch
	}
	if err != nil {
		s.noteUnscheduled(record, err)
		return nil
	}
	found := make([]fitted, len(replicas))
	for i := range replicas {
		found[i] = fitted{replicas[i], loaded[i].Node, cmp.Or(vacant[i].Reason, loaded[i].Reason), vacant[i].Reason == nil}
	}
	return found
}

// noteUnscheduled records that the filters did not run for a workload, if it has a class.
func (s *scan) noteUnscheduled(record *WorkloadRecord, err error) {
	if len(record.Classes) > 0 {
		s.diagnosis.noteUnread(fmt.Errorf("cannot determine whether the Pods of %s %s/%s can be scheduled: %w", record.Object.Kind, record.Object.Namespace, record.Object.Name, err))
	}
}

// requestsFor builds the input of the scheduler's model. It includes the volumes that were loaded.
func (s *scan) requestsFor(replicas []replica, with variant) ([]placement.Replica, error) {
	requests := make([]placement.Replica, len(replicas))
	var last *evaluation // of the previous replica, if the next one can share its request
	for i, r := range replicas {
		from := r.of.replacement
		bound := slices.DeleteFunc(slices.Clone(r.claims), func(claim string) bool {
			return !s.mounted[types.NamespacedName{Namespace: r.of.Object.Namespace, Name: claim}]
		})
		if requests[i].Node = r.of.Node; from.evaluation == last && len(bound) == 0 {
			requests[i].Request = requests[i-1].Request
			continue
		}
		pod := s.newPod(from, with)
		// If the admission plugin is off after all, the Pod fits no tainted node with or without its class.
		if !isDaemonTemplate(from.evaluation.request) {
			new(podmodel.Result).AssumeTolerations(pod, s.scanner.state)
		}
		if last = from.evaluation; len(bound) > 0 {
			last = nil
		}
		for _, claim := range bound {
			pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: claim, VolumeSource: corev1.VolumeSource{
				PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim},
			}})
		}
		var err error
		if requests[i].Request, err = placement.FromNewPod(pod); err != nil {
			return nil, err
		}
	}
	return requests, nil
}

// loadVolumes adds the bound claims of the replicas, and their volumes, to the placement snapshot. A
// claim that is not bound yet follows its Pod.
func (s *scan) loadVolumes(ctx context.Context, namespace string, found []fitted, replicas []replica) {
	snapshot := s.scanner.state.Placement()
	for i, r := range replicas {
		for _, name := range r.claims {
			volume, err := s.evaluator.volumes.boundVolume(ctx, s.evaluator.Objects(), namespace, name)
			if err != nil && found[i].node != r.of.Node {
				r.of.volumesErr = unreadVolumes(err)
			}
			if volume != nil {
				claim := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{VolumeName: volume.Name}}
				claim.Namespace, claim.Name, claim.Status.Phase = namespace, name, corev1.ClaimBound
				snapshot.Set(claim)
				snapshot.Set(volume)
				s.mounted[types.NamespacedName{Namespace: namespace, Name: name}] = true
			}
		}
	}
}

// newPod returns the Pod that is built from an existing Pod or a template, as the scheduler gets it.
// For the template of a DaemonSet, it returns the Pod by which the controller chooses the nodes.
func (s *scan) newPod(from *Standing, with variant) *corev1.Pod {
	request, v := from.evaluation.request, from.evaluation.next
	pod := corePod(request, from.subject.needs).DeepCopy()
	mutated := from.Reason != "" // the namespace is governed
	switch {
	case with == withPolicy && isScheduledAsIs(request):
		return pod
	case request.Stored:
		affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
	case isDaemonTemplate(request):
		pod, mutated = daemonTemplate(from.subject), mutated && request.Template.Owner.UID == ""
		if with != withPolicy || mutated && v.Facts.Reverted != nil {
			affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
		}
	default:
		// The node of a DaemonSet's Pod was chosen with the injection in its template, so the policy is to
		// blame if the Pod loses that.
		if mutated && (with == withPolicy || !isDaemonTemplate(from.subject.request)) {
			v.Facts.Reverted.Revert(pod)
		}
		podmodel.Admit(pod, s.scanner.state)
	}
	previous, class := s.redelivery(from)
	for _, old := range previous {
		removeClass(pod, old, true)
	}
	if with == withPolicy {
		if delivered, err := affinityclass.Inject(pod, class...); err == nil && delivered != nil {
			delivered.TopologySpread = nil // a chart spreads by its own labels, if at all
			delivered.Apply(pod)
		}
		if mutated {
			v.Facts.Injection.Apply(pod)
		}
		return pod.DeepCopy() // the scheduler's model modifies it
	}
	// Where injection is on, nobody has to repeat the class in a template.
	namespace, _ := s.scanner.state.Policy().Namespace(pod.Namespace)
	for _, each := range s.diagnosis.limitOf(pod.Namespace, v).classes {
		if each == s.classOfRelease(v.Facts.Release) || with == withoutClass && !namespace.Inject {
			removeClass(pod, each, false)
		}
	}
	return pod
}

// classOfRelease returns the class that a release passes to its chart, now or once the server has
// processed the release. It returns nil if there is none.
func (s *scan) classOfRelease(release *lineage.Object) *affinityclass.Class {
	if release == nil {
		return nil
	}
	if _, governed := s.evaluator.Mode(release.Namespace); policy.Underived(release) && !governed {
		return nil
	}
	class, _ := s.scanner.state.Policy().Class(policy.OfRelease(release).Class)
	return class
}

// redelivery returns the classes that a Pod's chart has now and will have next, if Flux is yet to
// render it with another class or with a changed one.
func (s *scan) redelivery(from *Standing) (previous, next []*affinityclass.Class) {
	v := from.evaluation.next
	release := v.Facts.Release
	if release == nil || v.Reason == review.Exempt || v.Facts.Injection != nil && from.Reason != "" {
		return nil, nil
	}
	class := s.classOfRelease(release)
	if old := s.delivered[releaseName(release)]; old != nil && old != class {
		previous = append(previous, old)
	}
	if isChangingClass(release) {
		for _, name := range policy.OfRelease(release).Previous {
			if old, err := s.scanner.state.Policy().Class(name); err == nil {
				previous = append(previous, old)
			}
		}
	}
	if class != nil && (len(previous) > 0 || isChangingClass(release) || policy.Underived(release)) {
		next = append(next, class)
	}
	return previous, next
}

// removeClass removes the node constraints with which a Pod satisfies a class, and optionally the
// class's tolerations. It does nothing if the Pod does not satisfy the class.
func removeClass(pod *corev1.Pod, class *affinityclass.Class, tolerations bool) {
	if len(class.Check(affinityclass.ConstraintsOf(&pod.Spec))) > 0 {
		return
	}
	keys := map[string]bool{}
	for _, term := range class.Scheduling().NodeAffinity.Required.NodeSelectorTerms {
		for _, requirement := range term.MatchExpressions {
			keys[requirement.Key] = true
		}
	}
	maps.DeleteFunc(pod.Spec.NodeSelector, func(key, _ string) bool { return keys[key] })
	if a := pod.Spec.Affinity; a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil {
		terms := a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms
		for i := range terms {
			terms[i].MatchExpressions = slices.DeleteFunc(terms[i].MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return keys[r.Key] })
			if len(terms[i].MatchExpressions)+len(terms[i].MatchFields) == 0 {
				a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
			}
		}
	}
	if all, _ := affinityclass.Inject(&corev1.Pod{}, class); tolerations && all != nil {
		(&affinityclass.Injection{Tolerations: all.Tolerations}).Revert(pod)
	}
}
