package restart

import (
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/audit/internal/controller"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// maxSchedulingSteps bounds the work for one workload, because tenants choose the number and size of replicas.
const maxSchedulingSteps = 200_000_000

// Lookups provides the input that is read on first use, because most scans simulate nothing.
type Lookups interface {
	// LoadPlacement completes the State's placement snapshot. Its error says why that may lack Pods or quotas.
	LoadPlacement() error
	// LoadVolumes adds bound claims and their volumes to the placement snapshot.
	LoadVolumes(namespace string, claims []string)
	// OtherNamespaces returns the workloads of the governed namespaces that are not scanned.
	OtherNamespaces() *admit.Result
}

// Simulator restarts admitted workloads in the placement engine.
type Simulator struct {
	Admitted  *admit.Result
	Lookups   Lookups
	Scheduler *placement.Scheduler // nil for the default one
	Done      <-chan struct{}      // ends a simulation early
}

// TryEdited predicts the restart of a workload that admit.Edited has returned. Preemption counts as Pending.
func (s Simulator) TryEdited(w *admit.Workload, source *admit.Item) Outcome {
	p := planner{s.Admitted}.planRollout(w, HasOlderPods, everyPod)
	if len(p.replicas) == 0 { // an idle workload
		p = planIdle(source)
	}

	result, err := s.simulateAlone(p, admit.WithPolicy)
	switch {
	case err != nil || result.Reasons != nil || len(result.Victims) > 0:
		return Pending
	case len(result.Unknown) > 0 || w.TooManyDaemonPods || s.unreadNeighbours(w.Object.Namespace) != nil:
		return Unknown
	}
	return Runs
}

// FitsWithOneUnavailable reports whether a rollout that must keep all replicas available would finish if it could
// delete one first.
func (s Simulator) FitsWithOneUnavailable(w *admit.Workload) bool {
	p := planner{s.Admitted}.planRollout(w, HasOlderPods, everyPod)
	if p.strategy.MaxUnavailable > 0 {
		return false
	}
	p.strategy.MaxUnavailable = 1
	return s.succeeds(p)
}

// FinishesRollout reports whether a rollout of all Pods is known to finish, even if no other workload makes room.
func (s Simulator) FinishesRollout(w *admit.Workload) bool {
	if s.unreadNeighbours(w.Object.Namespace) != nil {
		return false
	}
	result, err := s.simulateAlone(planner{s.Admitted}.planRollout(w, Moves, everyPod), admit.WithPolicy)
	return err == nil && isSafe(result)
}

func (s Simulator) succeeds(p *plan) bool {
	result, err := s.simulateAlone(p, admit.WithPolicy)
	return err == nil && result.Reasons == nil && len(result.Victims) == 0
}

// simulateAlone returns the result of a plan if no other workload restarts.
func (s Simulator) simulateAlone(p *plan, with admit.Variant) (*placement.RestartResult, error) {
	input, err := s.inputOf(p, with)
	if err != nil {
		return nil, err
	}
	return &s.simulate(input)[0], nil
}

func (s Simulator) simulate(inputs ...placement.Restart) []placement.RestartResult {
	if len(inputs) == 0 {
		return nil
	}
	return s.Admitted.Cluster.State.Placement().Restart(inputs, placement.Options{Scheduler: s.Scheduler, Limit: maxSchedulingSteps, Done: s.Done})
}

// inputOf builds the input of the placement engine.
func (s Simulator) inputOf(p *plan, with admit.Variant) (placement.Restart, error) {
	_ = s.Lookups.LoadPlacement() // unreadNeighbours reports the error
	object, strategy := p.workload.Object, p.strategy
	input := placement.Restart{
		Name: fmt.Sprint(object, p.trigger == Idle), Replicas: make([]placement.Replica, len(p.replicas)), Idle: p.trigger == Idle, Later: p.trigger == Follows,
		MaxSurge: strategy.MaxSurge, MaxUnavailable: strategy.MaxUnavailable, Paired: strategy.Paired, Ordered: strategy.Ordered,
	}
	for i, r := range p.replicas {
		var err error
		built := &input.Replicas[i]
		switch {
		case r.Of == nil:
		case i > 0 && sharesPod(r, p.replicas[i-1], input.Replicas[i-1].Request):
			built.Request = input.Replicas[i-1].Request
		default:
			built.Request, err = s.newRequest(r, with)
		}
		if err == nil && r.old != nil {
			built.Old, err = placement.FromPod(r.old.ExistingPod())
		}
		if err != nil {
			return input, err
		}
		if r.Of != nil && p.workload.Kind == inventory.DaemonSet {
			built.Node = r.Of.Node
		}
	}
	return input, nil
}

// sharesPod reports whether a replica can use the request of another.
func sharesPod(r, other replica, request *placement.Request) bool {
	if request == nil || len(request.Volumes)+len(request.Claims) > 0 || request.Labels[appsv1.StatefulSetPodNameLabel] != "" {
		return false
	}
	own, theirs := r.Of, other.Of
	return r.Of.Replacement.Review == other.Of.Replacement.Review && own.Request == theirs.Request && own.Needs == theirs.Needs &&
		own.Before == theirs.Before && own.Generation == theirs.Generation
}

// newRequest returns the next Pod of a replica. Its scheduling gates count as removed.
func (s Simulator) newRequest(r replica, with admit.Variant) (*placement.Request, error) {
	pod, admission := s.Admitted.AdmitNextPod(r.Replica, with)
	if r.isInterim {
		renameEphemeralVolumes(&pod.Spec)
	}
	request, err := placement.FromAdmittedPod(pod, func(*corev1.Pod) podmodel.Result { return admission })
	if err != nil {
		return nil, err
	}
	request.Generated, request.UID = true, "" // the engine deletes the old Pod of the same name itself
	if t := r.Of.Workload.Template(); t != nil {
		for i := range request.Volumes {
			volume, templates := &request.Volumes[i], t.Templates.Status.ClaimTemplates
			isTemplate := func(claim corev1.PersistentVolumeClaim) bool {
				return claim.Name+"-"+pod.Name == volume.Claim(pod.Name)
			}
			if at := slices.IndexFunc(templates, isTemplate); at >= 0 {
				volume.Template = &templates[at]
			}
		}
	}
	s.Lookups.LoadVolumes(pod.Namespace, controller.ClaimsOf(&pod.Spec))
	return request, nil
}

// blameFor tries a plan that fails without the policy, to find out whether that is the cause.
func (s Simulator) blameFor(p *plan, failed *placement.RestartResult) Blame {
	p = planner{s.Admitted}.withStayingPods(p)
	doesBetter := func(with admit.Variant) bool {
		other, err := s.simulateAlone(p, with)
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
	case failed.Displaced || doesBetter(admit.WithoutPolicy):
		return BlamePolicy
	case doesBetter(admit.WithoutClass):
		return BlameConstraint
	}
	return BlameOther
}
