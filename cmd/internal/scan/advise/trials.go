package advise

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file tries an edit of a workload on all of its Pods.

// Trials takes a changed workload through the earlier stages, so that only a fix that works is offered.
type Trials interface {
	// TryEdited predicts what happens to all replicas if source, which is a template or a Pod, gets the
	// constraints of pod. A denial counts as Pending. It also returns the nodes that the policy then allows.
	TryEdited(source *admit.Item, pod *corev1.Pod) (restart.Phase, nodelimit.Limit)
	// FitTogether reports whether several edits leave room for each other, and for the rollouts of their neighbours.
	FitTogether([]Edit) bool
	// FitsWithOneUnavailable reports whether raising maxUnavailable to 1 lets a rollout finish.
	FitsWithOneUnavailable(*admit.Workload) bool
	// FinishesRollout reports whether a rollout of all Pods is known to finish.
	FinishesRollout(*admit.Workload) bool
	// Budgets returns the PodDisruptionBudgets of a namespace.
	Budgets(namespace string) (map[types.NamespacedName]*policyv1.PodDisruptionBudget, error)
}

// ownPod returns the Pod of a template as its author wrote it.
func ownPod(source *admit.Item) *corev1.Pod {
	return nextpod.WithoutInjection(podrequest.Pod(source.Review.Evaluated, nil))
}

// tryEdit is like Trials.TryEdited. If the edit changes the class, that class must also reach the volumes which
// the workload keeps for replicas that do not run now.
func (a *adviser) tryEdit(source *admit.Item, pod *corev1.Pod) restart.Phase {
	outcome, limit := a.trials.TryEdited(source, pod)
	evaluated := &source.Review.Evaluated.Pod
	keepsClass := pod.Annotations[policy.ClassAnnotation] == evaluated.Metadata.Annotations[policy.ClassAnnotation]
	if outcome == restart.Pending || keepsClass || !limit.HasClasses() {
		return outcome
	}

	switch {
	case a.strandsVolume(source.Workload, limit):
		return restart.Pending
	case !a.knowsVolumes(source.Workload):
		return restart.Unknown
	}
	return outcome
}

// strandsVolume reports whether a workload is known to have a bound volume that no node of a limit can reach.
func (a *adviser) strandsVolume(w *admit.Workload, limit nodelimit.Limit) bool {
	return slices.ContainsFunc(a.claimsOf(w), func(claim string) bool {
		bound, _ := a.Lookups.BoundVolume(w.Object.Namespace, claim) // knowsVolumes checks the error
		if bound == nil {
			return false
		}
		_, isStranded := limit.Conflict(claim, bound, a.Cluster.Nodes())
		return isStranded
	})
}

// knowsVolumes reports whether the bound volumes of a workload were read.
func (a *adviser) knowsVolumes(w *admit.Workload) bool {
	return !slices.ContainsFunc(a.claimsOf(w), func(claim string) bool {
		_, err := a.Lookups.BoundVolume(w.Object.Namespace, claim)
		return err != nil
	})
}

// claimsOf returns the claims of all Pods of a workload, and those that it retains.
func (a *adviser) claimsOf(w *admit.Workload) []string {
	var claims []string
	for _, it := range w.Items {
		claims = append(claims, a.ClaimsOf(it)...)
	}
	slices.Sort(claims)
	return slices.Compact(claims)
}

// tryPatch predicts what a JSON merge patch of a workload does to its Pods.
func (a *adviser) tryPatch(w target, patch workloadPatch) restart.Phase {
	source := w.Template()
	if w.isPod() {
		source = w.Representative()
	}

	// A trial needs the whole spec and the nodes. The server's own reports do not cover free capacity, so they
	// cannot show that the Pods would run.
	canBuildPod := source != nil && source.HasFullSpec()
	if !canBuildPod || a.Cluster.UnreadNodes() != nil || a.Cluster.InServer {
		return restart.Unknown
	}

	pod, applies := patch.applyTo(ownPod(source))
	if !applies {
		return restart.Unknown
	}
	return a.tryEdit(source, pod)
}
