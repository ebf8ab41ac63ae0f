package podinfo

import (
	"cmp"
	"encoding/json"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// This file describes what a workload's controller does with the Pods that already run.

// Update says how a workload relates to the one of the same name in the cluster, if there is one.
type Update struct {
	// Revision is the pod-template-hash of the Deployment's ReplicaSet that already has this
	// template, or "" if there is none. Pods of that revision keep running.
	Revision string
	// Unchanged is true if the template is the same as before. Unless Revision is set, the Pods are
	// then placed again all at once, whatever the update strategy is.
	Unchanged bool
}

// Rollout is shared by the requests of one workload. It selects the workload's running Pods, and
// says which of them stay and when the others are deleted.
type Rollout struct {
	Namespace string
	// NamePrefix and Selector together select the Pods. Workloads may have overlapping selectors.
	NamePrefix string
	Selector   labels.Selector
	// Current selects those of the Pods that already have the new template.
	Current labels.Selector
	// MinAvailable is the number of Pods, old and new, below which the controller deletes no old Pod.
	MinAvailable int
}

// updateStrategy is the strategy of a Deployment or the updateStrategy of a DaemonSet.
type updateStrategy struct {
	Type          string                         `json:"type"`
	RollingUpdate appsv1.RollingUpdateDeployment `json:"rollingUpdate"`
}

// strategies holds the update strategy of a workload. The kinds name that field differently.
type strategies struct {
	Spec struct {
		Strategy       updateStrategy `json:"strategy"`
		UpdateStrategy updateStrategy `json:"updateStrategy"`
	} `json:"spec"`
}

// rollout returns the Rollout of a workload with this many Pods. It returns nil if update is nil, which means
// that the running Pods are to be ignored. It also returns nil for other kinds than the four below. For example,
// a StatefulSet replaces its Pods by name, and a DaemonSet by node, which needs no Rollout.
func (w *Workload) rollout(update *Update, replicas int) (*Rollout, error) {
	if update == nil {
		return nil, nil
	}

	// Only a Deployment replaces running Pods. For the other kinds, all of them count as current.
	r := &Rollout{Namespace: w.template.Namespace, NamePrefix: w.Metadata.Name + "-", Current: labels.Everything()}
	switch w.Kind {
	case "ReplicaSet", "ReplicationController":
		r.Selector = w.spreadSelector() // for these kinds, it is spec.selector

	case "Job":
		r.Selector = labels.SelectorFromSet(labels.Set{"batch.kubernetes.io/job-name": w.Metadata.Name})

	case "Deployment":
		r.Selector = w.deploymentPodSelector()
		r.Current = labels.Nothing()
		hasReplicaSet := update.Revision != "" // a ReplicaSet with this template exists
		if hasReplicaSet {
			r.Current = labels.SelectorFromSet(labels.Set{appsv1.DefaultDeploymentUniqueLabelKey: update.Revision})
		}

		unavailable, err := w.strategies.Spec.Strategy.maxUnavailable(replicas)
		if err != nil {
			return nil, fmt.Errorf("%s %s: spec.strategy.rollingUpdate.%w", w.Kind, w.Metadata.Name, err)
		}
		placeAllAtOnce := update.Unchanged && !hasReplicaSet
		if !placeAllAtOnce {
			r.MinAvailable = replicas - unavailable
		}
	}

	if r.Selector == nil { // another kind, or an invalid selector
		return nil, nil
	}
	return r, nil
}

// deploymentPodSelector returns a Deployment's selector, restricted to Pods that have a pod-template-hash.
// It returns nil if the selector is invalid.
func (w *Workload) deploymentPodSelector() labels.Selector {
	var raw metav1.LabelSelector
	if json.Unmarshal(w.Spec.Selector, &raw) != nil {
		return nil
	}

	hasHash := metav1.LabelSelectorRequirement{Key: appsv1.DefaultDeploymentUniqueLabelKey, Operator: metav1.LabelSelectorOpExists}
	raw.MatchExpressions = append(raw.MatchExpressions, hasHash)
	selector, _ := metav1.LabelSelectorAsSelector(&raw) // nil if it is invalid
	return selector
}

// maxUnavailable returns how many Pods a Deployment may lack during a rollout. Both limits default
// to 25%. If both round to zero, the controller allows one unavailable Pod.
// Source: ResolveFenceposts of k8s.io/kubernetes/pkg/controller/deployment/util, v1.37.2.
func (s *updateStrategy) maxUnavailable(replicas int) (int, error) {
	if s.Type == string(appsv1.RecreateDeploymentStrategyType) {
		return replicas, nil
	}

	const roundUp, roundDown = true, false
	quarter := new(intstr.FromString("25%"))
	surge, err := intstr.GetScaledValueFromIntOrPercent(cmp.Or(s.RollingUpdate.MaxSurge, quarter), replicas, roundUp)
	if err != nil {
		return 0, fmt.Errorf("maxSurge: %w", err)
	}
	unavailable, err := intstr.GetScaledValueFromIntOrPercent(cmp.Or(s.RollingUpdate.MaxUnavailable, quarter), replicas, roundDown)
	if err != nil {
		return 0, fmt.Errorf("maxUnavailable: %w", err)
	}

	if surge == 0 {
		return max(unavailable, 1), nil
	}
	return unavailable, nil
}

// surges reports whether a DaemonSet starts each new Pod before it deletes the old one.
func (w *Workload) surges(update *Update) bool {
	strategy := &w.strategies.Spec.UpdateStrategy
	getsNewTemplate := update != nil && !update.Unchanged
	if w.Kind != "DaemonSet" || !getsNewTemplate || strategy.Type == string(appsv1.OnDeleteDaemonSetStrategyType) {
		return false
	}

	// Any positive number or percentage means a surge, so the total is arbitrary.
	const total, roundUp = 100, true
	surge, err := intstr.GetScaledValueFromIntOrPercent(strategy.RollingUpdate.MaxSurge, total, roundUp)
	return err == nil && surge > 0
}
