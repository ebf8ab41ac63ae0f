package restart

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file connects plans with the placement engine, which models the scheduler. A plan lists the Pods that the
// restart of one workload deletes and creates. inputOf converts a plan, and simulate runs the engine. The exported
// methods let package advise try a fix before it offers that fix.
//
// The engine's result has Reasons only if some new Pod finds no node, and Victims only if Pods would be preempted.
//
// A probe is a plan that only tests whether its Pods would fit, and takes no capacity. The engine calls that Idle.

// maxSchedulingSteps bounds the work for one workload, because tenants choose the number and size of replicas.
const maxSchedulingSteps = 200_000_000

// Lookups provides the input that is read on first use, because most scans simulate nothing.
type Lookups interface {
	// LoadPlacement completes the State's placement snapshot. Its error says why that may lack Pods or quotas.
	LoadPlacement() error
	// LoadVolumes adds bound claims and their volumes to the placement snapshot.
	LoadVolumes(namespace string, claims []string)
	// OtherNamespaces returns the workloads of the namespaces that are not scanned.
	OtherNamespaces() *admit.Admission
}

// Simulator restarts admitted workloads in the placement engine.
type Simulator struct {
	Admitted  *admit.Admission
	Lookups   Lookups
	Scheduler *placement.Scheduler // nil for the default one
	Done      <-chan struct{}      // ends a simulation early
	Cache     *Cache
}

// Cache holds what the simulations of one scan share. The zero value is empty.
type Cache struct {
	placement      placement.Cache
	missingDrivers map[string]map[string]string // see missingDrivers
}

// TryEdited predicts the restart of a workload that admit.Edited has returned. If the workload wants no Pods now,
// one Pod of the template in source is placed instead. Preemption counts as Pending.
func (s Simulator) TryEdited(w *admit.Workload, source *admit.Item) Phase {
	p := planner{s.Admitted}.planRollout(w, HasOlderPods, everyPod)
	if len(p.steps) == 0 {
		p = planIdle(source)
	}

	result, err := s.simulateAlone(p, admit.WithPolicy, placement.OnlyOutcome)
	switch {
	case err != nil || result.Reasons != nil || len(result.Victims) > 0:
		return Pending
	case len(result.Unknown) > 0 || w.TooManyDaemonPods || s.unreadPodsOrQuotas(w.Object.Namespace) != nil:
		return Unknown
	}
	return Running
}

// FitsWithOneUnavailable reports whether a rollout that must keep all replicas available would finish if it could
// delete one first.
func (s Simulator) FitsWithOneUnavailable(w *admit.Workload) bool {
	p := planner{s.Admitted}.planRollout(w, HasOlderPods, everyPod)
	if p.strategy.MaxUnavailable > 0 {
		return false
	}
	p.strategy.MaxUnavailable = 1
	result, err := s.simulateAlone(p, admit.WithPolicy, placement.OnlyOutcome)
	return err == nil && result.Reasons == nil && len(result.Victims) == 0
}

// FinishesRollout reports whether a rollout of all Pods is known to finish, even if no other workload frees capacity.
func (s Simulator) FinishesRollout(w *admit.Workload) bool {
	if s.unreadPodsOrQuotas(w.Object.Namespace) != nil {
		return false
	}
	result, err := s.simulateAlone(planner{s.Admitted}.planRollout(w, Moves, everyPod), admit.WithPolicy, placement.OnlyOutcome)
	return err == nil && isSafe(result)
}

// PredictRollout returns the Failure of each Pod and template in a rollout of all Pods, if no other workload restarts.
func (s Simulator) PredictRollout(w *admit.Workload) Predictions {
	r := &run{Simulator: s, cluster: s.Admitted.Cluster, planner: planner{s.Admitted}, predictions: Predictions{}, victims: victims{simulator: s}}
	r.checkOwnConstraints([]*plan{r.planner.planRollout(w, HasOlderPods, everyPod)})
	return r.predictions
}

// simulateAlone returns the result of a plan if no other workload restarts.
func (s Simulator) simulateAlone(p *plan, with admit.Variant, detail placement.Detail) (*placement.RestartResult, error) {
	input, err := s.inputOf(p, with)
	if err != nil {
		return nil, err
	}
	input.Detail = detail
	result := &s.simulate(input)[0]
	s.checkDrivers(p, &input, result) // the engine, like the scheduler, allows a node that lacks a CSI driver
	return result, nil
}

func (s Simulator) simulate(inputs ...placement.Restart) []placement.RestartResult {
	if len(inputs) == 0 {
		return nil
	}
	options := placement.Options{Scheduler: s.Scheduler, Limit: maxSchedulingSteps, Done: s.Done, Cache: &s.Cache.placement}
	return s.Admitted.Cluster.State.Placement().Restart(inputs, options)
}

// inputOf builds the input of the placement engine. As a side effect, it loads the placement snapshot and adds
// the volumes of the new Pods to it, so it must be called before simulate.
func (s Simulator) inputOf(p *plan, with admit.Variant) (placement.Restart, error) {
	_ = s.Lookups.LoadPlacement() // unreadPodsOrQuotas reports the error

	// A workload can have a second plan for Pods that it creates later. The two need different names.
	isSecondPlan := p.trigger == Idle || p.precedingMove != nil
	input := placement.Restart{
		Name:           fmt.Sprint(p.workload.Object, isSecondPlan),
		Replicas:       make([]placement.Replica, len(p.steps)),
		Idle:           p.isProbe(),
		Later:          planner{s.Admitted}.restartsLast(p), // its Pod affinity depends on where other workloads end up
		MaxSurge:       p.strategy.MaxSurge,
		MaxUnavailable: p.strategy.MaxUnavailable,
		Paired:         p.strategy.Paired,
		Ordered:        p.strategy.Ordered,
	}

	for i, r := range p.steps {
		var err error
		built := &input.Replicas[i]
		switch {
		case !r.createsPod(): // the old Pod is only deleted
		case i > 0 && sharesPod(r, p.steps[i-1], input.Replicas[i-1].Request): // like the previous step
			built.Request = input.Replicas[i-1].Request
		default:
			built.Request, err = s.newRequest(r, with)
		}
		if err != nil {
			return input, err
		}

		if r.hasOldPod() {
			built.Old, err = placement.FromPod(r.oldPod.ExistingPod())
			if err != nil {
				return input, err
			}
		}
		if r.createsPod() && p.workload.Kind == inventory.DaemonSet { // each of its Pods is for one node
			built.Node = r.newPod.Source.Node
		}
	}
	return input, nil
}

// sharesPod reports whether a step can reuse request, which was built for another step. The request is nil
// if the other step creates no Pod. A Pod with claims, or of a StatefulSet, needs a request of its own,
// because its labels or the names of its claims may contain the Pod's name.
func sharesPod(r, other step, request *placement.Request) bool {
	if request == nil {
		return false
	}
	dependsOnName := len(request.Volumes)+len(request.Claims) > 0 || request.Labels[appsv1.StatefulSetPodNameLabel] != ""
	if dependsOnName {
		return false
	}

	// Equivalent Pods share these pointers, so there is no need to compare the values.
	own, theirs := r.newPod.Source, other.newPod.Source
	return own.Replacement.Review == theirs.Replacement.Review &&
		own.Request == theirs.Request &&
		own.FullSpec == theirs.FullSpec &&
		own.Before == theirs.Before &&
		own.Generation == theirs.Generation
}

// newRequest returns the next Pod of a step. Its scheduling gates count as removed. newRequest also loads
// the Pod's bound volumes into the placement snapshot.
func (s Simulator) newRequest(r step, with admit.Variant) (*placement.Request, error) {
	pod, admission := s.Admitted.AdmitNextPod(r.newPod, with)
	if r.keepsNodes { // the step tests a rollout on the present nodes
		constraints.CopyNodeConstraints(&pod.Spec, &r.oldPod.ExistingPod().Spec)
	}
	if r.isInterim { // a later Pod of the same name must not reuse its claims
		for i := range pod.Spec.Volumes {
			if pod.Spec.Volumes[i].Ephemeral != nil {
				pod.Spec.Volumes[i].Name += ".interim" // a real volume name has no dot
			}
		}
	}

	request, err := placement.FromAdmittedPod(pod, func(*corev1.Pod) podmodel.Result { return admission })
	if err != nil {
		return nil, err
	}
	request.Generated = true // it is not the existing Pod that has the same name
	request.UID = ""         // the engine deletes the old Pod of the same name itself

	if t := r.newPod.Source.Workload.Template(); t != nil {
		if request.Controlled != nil { // the scheduler spreads the Pods of this kind of controller
			request.Controlled = siblingSelector(pod, t)
		}

		// Link each volume to its claim template, from which the controller creates a claim that does not exist.
		templates := t.TemplateOf.Status.ClaimTemplates
		for i := range request.Volumes {
			volume := &request.Volumes[i]
			isTemplate := func(claim corev1.PersistentVolumeClaim) bool {
				return claim.Name+"-"+pod.Name == volume.Claim(pod.Name)
			}
			if at := slices.IndexFunc(templates, isTemplate); at >= 0 {
				volume.Template = &templates[at]
			}
		}
	}

	s.Lookups.LoadVolumes(pod.Namespace, inventory.ClaimsOf(&pod.Spec))
	return request, nil
}

// siblingSelector selects the Pods that have the same controller as a new Pod. The engine cannot infer them from the
// Pod alone: all Deployments share restartedRevision, and the Pod inherits labels that only its predecessor had.
func siblingSelector(pod *corev1.Pod, template *admit.Item) labels.Selector {
	shared := labels.Set{}
	for key, value := range pod.Labels {
		_, isFromTemplate := template.PodLabels()[key]
		if isFromTemplate || key == appsv1.DefaultDeploymentUniqueLabelKey {
			shared[key] = value
		}
	}
	return labels.SelectorFromSet(shared)
}

// blameFor repeats a failed plan without the policy, and then without the class, to find the cause of the failure.
// The first repetition leaves out what the policy adds to the Pod. The second also leaves out the constraints
// that the author wrote to satisfy the class. A Displaced plan is blamed on the policy without a repetition,
// because it fails only when other workloads restart too.
// For BlameOther, blameFor also returns why a Pod finds no node without the class, if that is known.
func (s Simulator) blameFor(p *plan, failed *placement.RestartResult) (Blame, *placement.Reason) {
	if failed.Displaced {
		return BlamePolicy, nil
	}

	p = planner{s.Admitted}.withStayingPods(p)
	withoutPolicy, err := s.simulateAlone(p, admit.WithoutPolicy, placement.WithoutExceeds)
	if err == nil && doesBetter(withoutPolicy, failed) {
		return BlamePolicy, nil
	}

	withoutClass, err := s.simulateAlone(p, admit.WithoutClass, placement.WithoutExceeds)
	switch {
	case err != nil:
		return BlameOther, nil
	case doesBetter(withoutClass, failed):
		return BlameConstraint, nil
	}
	return BlameOther, cmp.Or(withoutClass.Reasons...)
}

// doesBetter reports whether a variant of a failed restart succeeds, or leaves fewer Pods without a node. Conflicts are
// compared in preference to Pending, because they count the Pods that find no node however much capacity is free.
func doesBetter(variant, failed *placement.RestartResult) bool {
	switch {
	case variant.Reasons == nil:
		return true
	case failed.Conflicts > 0:
		return variant.Conflicts < failed.Conflicts
	}
	return variant.Pending < failed.Pending
}

// unreadPodsOrQuotas returns why the State may lack Pods or quotas, or nil. Files without quotas count as
// having none. It may load the placement snapshot, because a failed load is one such reason.
func (s Simulator) unreadPodsOrQuotas(namespace string) error {
	read := s.Admitted.Cluster.State
	if read.Options().Extent != state.Everything {
		return errors.New("the Pods of other namespaces and quotas were not read")
	}

	if unread := read.Unread(namespace, state.Pod); unread != nil {
		return unread
	}
	if unread := read.Unread(namespace, state.ResourceQuota); unread != nil && !errors.Is(unread, state.ErrNotInFiles) {
		return cmp.Or(s.Lookups.LoadPlacement(), error(unread)) // a failed load takes precedence
	}
	return s.Lookups.LoadPlacement()
}
