package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
)

// This file holds step 4 of the pipeline: the workloads whose next Pods differ from their running ones are
// restarted together in the placement engine.

// maxSchedulingSteps bounds the work for one workload, because tenants choose the number and size of replicas.
const maxSchedulingSteps = 200_000_000

// unfit explains why no node fits a new Pod.
type unfit struct {
	reason *placement.Reason
	pod    *corev1.Pod // as the scheduler sees it
	own    *corev1.Pod // without what the policy adds
	blame  blame
	rivals []Object // the workloads that take the resources that it needs

	full    bool // a node would fit if its resources were free
	exceeds bool // the nodes are too small even without the Pods that do not restart
	stalls  bool // it would fit if the old Pods of its workload were deleted first
	moves   bool // the policy gives it other constraints than the running Pods have
	idle    bool // its workload wants no Pods now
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

// restartWorkloads sets unfit, victims and doubt on the Pods and templates that are planned to restart.
func (s *scan) restartWorkloads(ctx context.Context) {
	if unread := s.scanner.state.Unread("", state.Node); unread != nil {
		s.doubtAll(unread)
		return
	}
	s.doubtUnbuilt()
	var plans []*restartPlan
	var restarts []placement.Restart
	for _, plan := range s.planRestarts() {
		s.scanner.loadPlacement(ctx)
		restart, err := s.restartOf(ctx, plan, withPolicy)
		if err != nil {
			s.setDoubt(plan, err.Error())
			continue
		}
		plans, restarts = append(plans, plan), append(restarts, restart)
	}
	own := len(plans)
	if s.scanner.Adopting && own > 0 {
		otherPlans, otherRestarts := s.planMovesElsewhere(ctx)
		plans, restarts = append(plans, otherPlans...), append(restarts, otherRestarts...)
	}
	results := s.simulate(ctx, restarts...)
	s.checkWithoutOptional(ctx, plans, restarts, results)
	displaced := s.findDisplaced(plans[own:], results[own:])
	for i, result := range results[:own] {
		if slices.ContainsFunc(result.Rivals, func(rival int) bool { return rival >= own }) {
			result.Exceeds = false // the other namespace may never restart, so an admin can accept the risk
		}
		if plan := plans[i]; !plan.bystander || result.Displaced {
			s.recordResult(ctx, plan, &result, plans)
		}
		if result.Reasons == nil {
			s.addDisplacing(plans[i], displaced)
		}
	}
}

// checkWithoutOptional corrects the results that are safe only because an optional restart makes room.
func (s *scan) checkWithoutOptional(ctx context.Context, plans []*restartPlan, restarts []placement.Restart, results []placement.RestartResult) {
	var indexes []int
	var needed []placement.Restart
	for i, plan := range plans {
		if !plan.optional {
			indexes, needed = append(indexes, i), append(needed, restarts[i])
		}
	}
	if len(needed) == len(plans) {
		return
	}
	isSafe := func(r *placement.RestartResult) bool { return len(r.Reasons)+len(r.Victims)+len(r.Unknown) == 0 }
	for at, without := range s.simulate(ctx, needed...) {
		plan, result := plans[indexes[at]], &results[indexes[at]]
		switch {
		case !isSafe(result) || isSafe(&without):
		case plan.record.Observed.Pending > 0 && !plan.moves && !plan.idle: // the scheduler has shown which result holds
			for i, rival := range without.Rivals {
				without.Rivals[i] = indexes[rival]
			}
			*result = without
		default:
			result.Unknown = []string{"it may fit only if running Pods of other workloads are replaced too"}
		}
	}
}

// doubtAll marks the workloads that a change may move, if there are no nodes to place them on. Without a
// change, the scan reports the unread nodes once.
func (s *scan) doubtAll(unread error) {
	if !s.scanner.Adopting {
		return
	}
	for _, plan := range s.planRestarts() {
		if plan.moves || plan.idle {
			s.setDoubt(plan, unread.Error())
		}
	}
}

// doubtUnbuilt marks the Pods and templates for which no next Pod can be built.
func (s *scan) doubtUnbuilt() {
	for _, st := range s.Standings {
		switch {
		case st.subject.needs != nil || st.subject.failure != nil || !st.evaluation.next.Admits() || s.evaluator.options.serverCredentials:
		case st.isPod():
			st.doubt = "the Pod is too large to read"
		case workload.Path(st.Object.key().GroupKind) == "" && st.Workload.Observed.Pods == 0 && st.Injected:
			st.doubt = "it has no Pods, and only its operator knows what they need"
		}
	}
}

// loadPlacement calls LoadPlacement once.
func (sc *Scanner) loadPlacement(ctx context.Context) {
	if sc.LoadPlacement != nil && !sc.placementLoaded {
		sc.placementLoaded, sc.placementErr = true, sc.LoadPlacement(ctx)
	}
}

// unreadNeighbours returns why the State may lack Pods or quotas, or nil. Files without quotas count as
// having none.
func (sc *Scanner) unreadNeighbours(namespace string) error {
	if sc.state.Options().Extent != state.Everything {
		return errors.New("the Pods of other namespaces and quotas were not read")
	}
	if unread := sc.state.Unread(namespace, state.Pod); unread != nil {
		return unread
	}
	if unread := sc.state.Unread(namespace, state.ResourceQuota); unread != nil && !errors.Is(unread, state.ErrNotInFiles) {
		return cmp.Or(sc.placementErr, error(unread))
	}
	return sc.placementErr
}

func (s *scan) simulate(ctx context.Context, restarts ...placement.Restart) []placement.RestartResult {
	if len(restarts) == 0 {
		return nil
	}
	options := placement.Options{Scheduler: s.evaluator.options.Scheduler, Limit: maxSchedulingSteps, Done: ctx.Done()}
	return s.scanner.state.Placement().Restart(restarts, options)
}

// simulateAlone returns the result of a plan if no other workload restarts.
func (s *scan) simulateAlone(ctx context.Context, plan *restartPlan, with variant) (*placement.RestartResult, error) {
	s.scanner.loadPlacement(ctx)
	restart, err := s.restartOf(ctx, plan, with)
	if err != nil {
		return nil, err
	}
	return &s.simulate(ctx, restart)[0], nil
}

// succeeds reports whether nothing is known against a plan.
func (s *scan) succeeds(ctx context.Context, plan *restartPlan) bool {
	result, err := s.simulateAlone(ctx, plan, withPolicy)
	return err == nil && result.Reasons == nil && len(result.Victims) == 0
}

// restartOf builds the input of the placement engine.
func (s *scan) restartOf(ctx context.Context, plan *restartPlan, with variant) (placement.Restart, error) {
	object, strategy := plan.record.Object, plan.strategy
	restart := placement.Restart{
		Name: fmt.Sprint(object, plan.idle), Replicas: make([]placement.Replica, len(plan.replicas)), Idle: plan.idle, Later: plan.follows,
		MaxSurge: strategy.MaxSurge, MaxUnavailable: strategy.MaxUnavailable, Paired: strategy.Paired, Ordered: strategy.Ordered,
	}
	for i, r := range plan.replicas {
		var err error
		built := &restart.Replicas[i]
		switch {
		case r.of == nil:
		case i > 0 && sharesPod(r, plan.replicas[i-1], restart.Replicas[i-1].Request):
			built.Request = restart.Replicas[i-1].Request
		default:
			built.Request, err = s.newRequest(ctx, r, with)
		}
		if err == nil && r.old != nil {
			built.Old, err = placement.FromPod(r.old.existingPod())
		}
		if err != nil {
			return restart, err
		}
		if r.of != nil && object.key().GroupKind == daemonSetKind {
			built.Node = r.of.Node
		}
	}
	return restart, nil
}

// sharesPod reports whether a replica can use the request of another.
func sharesPod(r, other replica, request *placement.Request) bool {
	if request == nil || len(request.Volumes)+len(request.Claims) > 0 || request.Labels[appsv1.StatefulSetPodNameLabel] != "" {
		return false
	}
	own, theirs := r.of.subject, other.of.subject
	return r.of.replacement.evaluation == other.of.replacement.evaluation && own.request == theirs.request && own.needs == theirs.needs &&
		own.stored == theirs.stored && own.generation == theirs.generation
}

// newRequest returns the next Pod of a replica. Its scheduling gates count as removed.
func (s *scan) newRequest(ctx context.Context, r replica, with variant) (*placement.Request, error) {
	pod, admission := s.buildPod(r, with)
	request, err := placement.FromAdmittedPod(pod, func(*corev1.Pod) podmodel.Result { return admission })
	if err != nil {
		return nil, err
	}
	request.Generated, request.UID = true, "" // the engine deletes the old Pod of the same name itself
	if t := r.of.Workload.template(); t != nil {
		for i := range request.Volumes {
			volume, templates := &request.Volumes[i], t.subject.templates.status.ClaimTemplates
			isTemplate := func(claim corev1.PersistentVolumeClaim) bool {
				return claim.Name+"-"+pod.Name == volume.Claim(pod.Name)
			}
			if at := slices.IndexFunc(templates, isTemplate); at >= 0 {
				volume.Template = &templates[at]
			}
		}
	}
	s.loadBoundVolumes(ctx, pod)
	return request, nil
}

// loadBoundVolumes adds the bound claims of a Pod and their volumes to the placement snapshot, if that
// lacks the claims of the cluster. The server reads only those of the namespace that it audits.
func (s *scan) loadBoundVolumes(ctx context.Context, pod *corev1.Pod) {
	snapshot := s.scanner.state.Placement()
	if s.scanner.state.Options().Extent == state.Everything && s.scanner.state.Unread("", state.PersistentVolumeClaim) == nil {
		return
	}
	for _, name := range controller.ClaimsOf(&pod.Spec) {
		volume, _ := s.evaluator.volumes.BoundVolume(ctx, volumeLister(s.evaluator.Objects()), pod.Namespace, name) // the engine reports an unread claim
		if volume == nil {
			continue
		}
		claim := &corev1.PersistentVolumeClaim{Spec: corev1.PersistentVolumeClaimSpec{VolumeName: volume.Name}}
		claim.Namespace, claim.Name, claim.Status.Phase = pod.Namespace, name, corev1.ClaimBound
		snapshot.Set(claim)
		snapshot.Set(volume)
		snapshot.SetRead(placement.PersistentVolumeClaims, false)
		snapshot.SetRead(placement.PersistentVolumes, false)
	}
}

// standingsOf returns the Pods and templates that a plan is about.
func (s *scan) standingsOf(plan *restartPlan) (all []*Standing) {
	if t := plan.record.template(); t != nil {
		all = append(all, t)
	}
	for _, r := range plan.replicas {
		if r.of != nil && r.of.isPod() {
			all = append(all, r.of)
		}
	}
	return all
}

// setDoubt records why the result of a plan is not known. The server's reports list only faults, and say
// that they do not cover free capacity.
func (s *scan) setDoubt(plan *restartPlan, doubt string) {
	if s.evaluator.options.serverCredentials {
		return
	}
	for _, st := range s.standingsOf(plan) {
		st.doubt = cmp.Or(st.doubt, bounded.Shorten(doubt, 512))
	}
}

// recordResult copies the result of a plan to its Pods and templates. plans are those of the whole simulation.
func (s *scan) recordResult(ctx context.Context, plan *restartPlan, result *placement.RestartResult, plans []*restartPlan) {
	var victims []Object
	for _, key := range result.Victims {
		victims = append(victims, Object{"v1", state.Pod.Kind, key.Namespace, key.Name})
	}
	for _, st := range s.standingsOf(plan) {
		if victims != nil {
			st.victims = describeObjects(victims)
		}
	}
	if unread := s.scanner.unreadNeighbours(plan.record.Object.Namespace); unread != nil {
		result.Unknown = append([]string{unread.Error()}, result.Unknown...)
		if reason := cmp.Or(result.Reasons...); reason != nil && reason.Stage == placement.StageAffinity && s.looksElsewhere(plan) {
			result.Reasons = nil // the Pod that it needs may be among the unread ones
		}
	}
	switch {
	case result.Reasons != nil:
		s.recordFailure(ctx, plan, result, plans)
	case len(result.Unknown) > 0:
		s.setDoubt(plan, strings.Join(result.Unknown, "; "))
	}
	if result.Reasons == nil && plan.record.Observed.Pending > 0 {
		if without, err := s.simulateAlone(ctx, plan, withoutPolicy); err == nil && without.Conflicts >= plan.record.Observed.Pending {
			for _, st := range s.standingsOf(plan) {
				s.diagnosis.pendingAnyway[st.Object] = true
			}
		}
	}
}

// looksElsewhere reports whether the Pod affinity of a workload can select Pods of other namespaces.
func (s *scan) looksElsewhere(plan *restartPlan) bool {
	return slices.ContainsFunc(s.standingsOf(plan), func(st *Standing) bool {
		request, err := placement.FromPod(podrequest.Pod(st.subject.request, nil))
		return err != nil || request.Crosses()
	})
}

func (s *scan) recordFailure(ctx context.Context, plan *restartPlan, result *placement.RestartResult, plans []*restartPlan) {
	shared := unfit{
		blame: s.blameFor(ctx, plan, result), full: result.Full, exceeds: result.Exceeds, moves: plan.moves, idle: plan.idle,
		stalls: !result.Displaced && result.Pending+result.Conflicts == 0,
	}
	for _, i := range result.Rivals {
		shared.rivals = append(shared.rivals, plans[i].record.Object)
	}
	for i, reason := range result.Reasons {
		if r := plan.replicas[i]; reason != nil && r.of.unfit == nil {
			u := shared
			u.reason, u.pod, u.own = reason, s.newPod(r, withPolicy), s.newPod(r, withoutPolicy)
			r.of.unfit = &u
		}
	}
}

// blameFor tries a plan that fails without the policy, to find out whether that is the cause.
func (s *scan) blameFor(ctx context.Context, plan *restartPlan, failed *placement.RestartResult) blame {
	plan = s.withStayingPods(plan)
	doesBetter := func(with variant) bool {
		other, err := s.simulateAlone(ctx, plan, with)
		switch {
		case err != nil:
			return false
		case other.Reasons == nil:
			return true
		case failed.Conflicts > 0:
			return other.Conflicts < failed.Conflicts
		}
		return other.Pending < failed.Pending
	}
	switch {
	case failed.Displaced || doesBetter(withoutPolicy):
		return blamePolicy
	case doesBetter(withoutClass):
		return blameConstraint
	}
	return blameOther
}
