package outage

import (
	"context"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file repairs the template of a DaemonSet that was written before its class existed.
//
// The leader sends a patch that changes nothing, and the mutating webhook injects the template, as it does for an
// unchanged apply. The server's account can therefore not choose what is written; see the chart's
// templates/webhook/release-touch.yaml and templates/policy/daemonset-repair.yaml.
//
// The patch fails if another mutating webhook changes other fields in the same request. The user must then restart
// the DaemonSet. A restart is also needed to extend a running DaemonSet to an allowed class that arrives later.

const listPageSize = 200

// findUninjectedDaemonSets lists the DaemonSets that the changes since the last list may have given a class. A class can
// concern any namespace, and allowed classes only their own.
func (r *DenialRetrier) findUninjectedDaemonSets(ctx context.Context, current *policy.Snapshot) error {
	if r.listedAt == current {
		return nil
	}
	if r.listedAt == nil || !current.SameClasses(r.listedAt) {
		return r.trackUninjectedDaemonSets(ctx, metav1.NamespaceAll)
	}

	for namespace := range current.Governed() {
		if current.SameFor(namespace, r.listedAt) || !current.NamespacePolicy(namespace).Restricted {
			continue
		}
		if err := r.trackUninjectedDaemonSets(ctx, namespace); err != nil {
			return err
		}
	}
	return nil
}

// trackUninjectedDaemonSets tracks the DaemonSets that lack their injection. Events do not show them all: without the
// tolerations of its class, a DaemonSet may select no node, so that none of its Pods is denied.
func (r *DenialRetrier) trackUninjectedDaemonSets(ctx context.Context, namespace string) error {
	for next := ""; ; {
		var page appsv1.DaemonSetList
		pageCtx, cancel := context.WithTimeout(ctx, requestTimeout)
		err := r.Client.List(pageCtx, &page, client.InNamespace(namespace), client.Limit(listPageSize), client.Continue(next))
		cancel()
		if err != nil {
			return fmt.Errorf("list the DaemonSets: %w", err)
		}

		for i := range page.Items {
			if set := &page.Items[i]; r.lacksInjection(ctx, set) {
				r.denied.add(workload{client.ObjectKeyFromObject(set), "DaemonSet"})
			}
		}
		if next = page.Continue; next == "" {
			return nil
		}
	}
}

// lacksInjection reports whether the template of a DaemonSet may lack a class that it could have now. It is false in
// warn and audit mode, where a DaemonSet does not wait for its class.
func (r *DenialRetrier) lacksInjection(ctx context.Context, set *appsv1.DaemonSet) bool {
	current := r.State.Policy()
	namespace, _ := current.Namespace(set.Namespace)
	if !namespace.Mode.EnforcesClasses() || set.DeletionTimestamp != nil {
		return false
	}

	// A DaemonSet that names no class gets the allowed classes, which may have arrived late too.
	_, isInjected := set.Spec.Template.Annotations[affinityclass.InjectedAnnotation]
	if !isInjected && current.NamespacePolicy(set.Namespace).Restricted && mayLackPods(set) {
		return true
	}

	// A DaemonSet that was restored before its class has an old injection, for which all its Pods may be denied.
	if isInjected && review.HasNoPodOnItsNodes(set.Labels, &set.Status) {
		return true
	}

	// An unchanged write adds a named class. It cannot if the server fails to decode the DaemonSet.
	text, err := encodeWorkload("DaemonSet", set)
	if err != nil {
		return false
	}
	mutation, err := r.Reviewer.MutateTemplate(ctx, set.Namespace, appsv1.GroupName, text, text, time.Now())
	return err == nil && len(mutation.Patch) > 0
}

// repairDaemonSet has the template of a DaemonSet injected if that is needed and safe, and reports whether it did.
func (r *DenialRetrier) repairDaemonSet(ctx context.Context, set *appsv1.DaemonSet) (bool, error) {
	if !r.lacksInjection(ctx, set) {
		return false, nil
	}

	unchanged := client.RawPatch(types.MergePatchType, []byte("{}"))
	manager := client.FieldOwner(review.RepairManager)
	injected := &appsv1.DaemonSet{ObjectMeta: metav1.ObjectMeta{Namespace: set.Namespace, Name: set.Name}}
	if err := r.Client.Patch(ctx, injected, unchanged, manager, client.DryRunAll); err != nil {
		return false, fmt.Errorf("send the dry run of a patch: %w", err)
	}
	if equality.Semantic.DeepEqual(injected.Spec.Template, set.Spec.Template) {
		return false, nil
	}

	occupied, err := r.nodesWithPods(ctx, set)
	if err != nil {
		return false, err
	}
	nodes := state.Objects[*corev1.Node](r.State, state.Node)
	before, after := scan.DaemonSetNodes(ctx, set, nodes), scan.DaemonSetNodes(ctx, injected, nodes)

	// The controller deletes the Pods outside a new template at once, whatever its update strategy.
	log := r.Log.WithValues("namespace", set.Namespace, "name", set.Name)
	if lost := occupied.Difference(after); lost.Len() > 0 {
		log.Info("left the template of a DaemonSet without its class, because the class would delete running Pods; to accept that, run kubectl rollout restart on it", "pods", lost.Len())
		return false, nil
	}

	// A new template restarts the Pods of the current one, which is of no use if they are on the right nodes.
	hasOnlyOldPods := set.Status.ObservedGeneration == set.Generation && set.Status.UpdatedNumberScheduled == 0
	restartsPods := occupied.Len() > 0 && !hasOnlyOldPods
	if restartsPods && before.Equal(after) {
		return false, nil
	}

	if err := r.Client.Patch(ctx, injected, unchanged, manager); err != nil {
		return false, fmt.Errorf("patch it: %w", err)
	}
	log.Info("sent an empty patch for a DaemonSet, so that its template gets its class")
	return true, nil
}

// nodesWithPods returns the nodes on which a DaemonSet has a Pod that is not terminating.
func (r *DenialRetrier) nodesWithPods(ctx context.Context, set *appsv1.DaemonSet) (sets.Set[string], error) {
	selector, err := metav1.LabelSelectorAsSelector(set.Spec.Selector)
	if err != nil {
		return nil, fmt.Errorf("read its selector: %w", err)
	}

	nodes := sets.New[string]()
	for next := ""; ; {
		var page corev1.PodList
		err := r.Client.List(ctx, &page, client.InNamespace(set.Namespace), client.MatchingLabelsSelector{Selector: selector},
			client.Limit(listPageSize), client.Continue(next))
		if err != nil {
			return nil, fmt.Errorf("list its Pods: %w", err)
		}

		for i := range page.Items {
			if pod := &page.Items[i]; metav1.IsControlledBy(pod, set) && pod.Spec.NodeName != "" && pod.DeletionTimestamp == nil {
				nodes.Insert(pod.Spec.NodeName)
			}
		}
		if next = page.Continue; next == "" {
			return nodes, nil
		}
	}
}
