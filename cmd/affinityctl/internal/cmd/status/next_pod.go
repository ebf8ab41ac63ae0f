package status

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/nextpod"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file predicts the Pods that would replace the running ones while the server is down: the
// controller's template, after built-in admission and other webhooks. checkOutage calls predict for each
// workload, and tests the results against what the admission policies would admit.
//
// The input is the scan's Standings. A Standing is the result for one Pod or Pod template, and its method
// Review returns the admission request that the scan evaluated.

// replacement is a running Pod and the Pod that would be created in its place.
type replacement struct {
	running *review.Pod
	next    *corev1.Pod // nil if it cannot be built; the caller then assumes that it differs from the running Pod
	// confirmed is set if the running Pod shows what other webhooks add to next.
	confirmed bool
	group     replacementGroup
}

// replacementGroup is equal for the running Pods that have the same replacement.
type replacementGroup struct {
	controller types.UID
	node       string // for a DaemonSet
}

// replacementPredictor predicts the replacements of running Pods.
type replacementPredictor struct {
	admission   podmodel.Source
	controllers *controllerReader
}

func newReplacementPredictor(config *rest.Config, namespace string, admission podmodel.Source, workloads []*audit.WorkloadRecord) *replacementPredictor {
	reader := &controllerReader{
		config:      config,
		namespace:   namespace,
		wanted:      map[types.UID]bool{},
		controllers: map[schema.GroupVersionKind]map[types.UID]*controller{},
	}
	for _, workload := range workloads {
		for _, standing := range workload.Standings {
			request, _ := standing.Review()
			for _, ref := range request.Pod.Metadata.OwnerReferences {
				reader.wanted[ref.UID] = true
			}
		}
	}
	return &replacementPredictor{admission: admission, controllers: reader}
}

// predict returns the replacements for the Pods of a workload.
func (p *replacementPredictor) predict(ctx context.Context, workload *audit.WorkloadRecord) ([]replacement, error) {
	var all []replacement
	var last *review.Request
	confirmed := map[replacementGroup]bool{}
	for _, standing := range workload.Standings {
		request, _ := standing.Review()
		isTemplate := request.Template != nil
		if isTemplate || request == last { // similar Pods share a request
			continue
		}
		last = request

		r, err := p.predictPod(ctx, standing)
		if err != nil {
			return nil, err
		}
		all = append(all, r)
		if r.confirmed {
			confirmed[r.group] = true
		}
	}

	// A confirmed prediction is better than the guesses about the other Pods of the same group.
	return slices.DeleteFunc(all, func(r replacement) bool { return !r.confirmed && confirmed[r.group] }), nil
}

// predictPod returns the replacement for one running Pod. It works with three versions of the Pod:
//
//   - running is the stored Pod without its node.
//   - original is running without what our webhook injected.
//   - sent is what the controller would build from its template now.
//
// What other webhooks add to sent can be learned only by comparing it with original. If that comparison is
// not reliable, the result is not confirmed, and has only the changes of built-in admission.
func (p *replacementPredictor) predictPod(ctx context.Context, standing *audit.Standing) (replacement, error) {
	request, _ := standing.Review()
	result := replacement{running: &request.Pod}
	running := corePod(request.Namespace, &request.Pod)
	running.Spec.NodeName = "" // the scheduler has set it, unless the template says otherwise
	original := nextpod.WithoutInjection(running)

	ref := metav1.GetControllerOfNoCopy(running)
	owner, err := p.controllers.get(ctx, ref)
	if err != nil {
		return result, err
	}

	// In two cases no template describes the next Pod, so the running Pod stands for it:
	//   - The Pod has no built-in controller. Only such a controller has a template that can be read here.
	//   - A StatefulSet's partition keeps the Pod at an older revision.
	hasBuiltInController := owner != nil
	keepsOlderRevision := hasBuiltInController && owner.KeepsRevision(standing.Object.Name) && owner.OriginOf(running.Labels) == nextpod.Older
	if !hasBuiltInController || keepsOlderRevision {
		// next stays nil if the operator's resource now asks for other scheduling fields, or if original still has
		// an injection.
		operatorWantsChange := !hasBuiltInController && !followsOperator(standing.Workload, ref, original)
		if !operatorWantsChange && !hidesInjection(standing, running, original) {
			result.next = original
		}
		return result, nil
	}
	if owner.podTemplate == nil { // it is too large to decode
		return result, nil
	}

	// Build the Pod that the controller would send to the API server.
	sent := corePod(request.Namespace, owner.podTemplate)
	sent.OwnerReferences = []metav1.OwnerReference{*ref}
	result.group.controller = ref.UID
	if pinned := affinityclass.PinnedNodes(&running.Spec); ref.Kind == "DaemonSet" && len(pinned) > 0 {
		result.group.node = pinned[0]
		sent.Spec.HostNetwork = owner.hostNetwork
		nextpod.PinToNode(&sent.Spec, pinned[0])
	}

	// If built-in admission alone reproduces the running Pod, no other webhook changes its scheduling fields.
	result.next = sent.DeepCopy()
	podmodel.Admit(result.next, p.admission)
	if sameScheduling(nextpod.WithoutInjection(result.next), original) {
		result.confirmed = true
		return result, nil
	}

	// The difference is the work of other webhooks only if nothing else explains it: a changed template,
	// an injection that could not be removed, or an edit of the running Pod.
	if owner.OriginOf(running.Labels) != nextpod.Current || hidesInjection(standing, running, original) {
		return result, nil
	}
	edited, err := p.controllers.wasEdited(ctx, request.Namespace, standing.Object.Name)
	if err != nil || edited {
		return result, err
	}

	// Start again from sent, and this time let the running Pod show what other webhooks add.
	result.next = sent.DeepCopy()
	result.confirmed = true
	nextpod.Build(result.next, nextpod.Spec{Sample: nextpod.Sample{Pod: original, SameTemplate: true}}, p.admission)
	return result, nil
}

// corePod returns a Pod with the fields that the fail-static policies compare. It shares memory with its argument.
func corePod(namespace string, from *review.Pod) *corev1.Pod {
	pod := &corev1.Pod{Spec: from.Spec.PodSpec()}
	pod.Namespace = namespace
	pod.Labels = from.Metadata.Labels
	pod.Annotations = from.Metadata.Annotations
	pod.OwnerReferences = from.Metadata.OwnerReferences

	pod.Spec.NodeName = from.Spec.NodeName
	pod.Spec.SchedulingGates = from.Spec.SchedulingGates
	pod.Spec.Tolerations = from.Spec.Tolerations
	pod.Spec.TopologySpreadConstraints = from.Spec.TopologySpreadConstraints
	if from.Spec.RuntimeClassName != "" {
		pod.Spec.RuntimeClassName = &from.Spec.RuntimeClassName
	}
	return pod
}

func nodeAffinityOf(pod *corev1.Pod) corev1.NodeAffinity {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.NodeAffinity == nil {
		return corev1.NodeAffinity{}
	}
	return *pod.Spec.Affinity.NodeAffinity
}

func requiredTerms(pod *corev1.Pod) *corev1.NodeSelector {
	return nodeAffinityOf(pod).RequiredDuringSchedulingIgnoredDuringExecution
}

// missingTolerations returns the tolerations of one Pod that another lacks.
func missingTolerations(of, in *corev1.Pod) []corev1.Toleration {
	return slices.DeleteFunc(slices.Clone(of.Spec.Tolerations), func(wanted corev1.Toleration) bool {
		return slices.ContainsFunc(in.Spec.Tolerations, func(t corev1.Toleration) bool { return equality.Semantic.DeepEqual(t, wanted) })
	})
}

// sameScheduling reports whether two Pods have the same nodeSelector, node affinity and tolerations, and
// spread over the same topology keys.
func sameScheduling(a, b *corev1.Pod) bool {
	sameKey := func(a, b corev1.TopologySpreadConstraint) bool { return a.TopologyKey == b.TopologyKey }
	return labels.Equals(a.Spec.NodeSelector, b.Spec.NodeSelector) &&
		equality.Semantic.DeepEqual(nodeAffinityOf(a), nodeAffinityOf(b)) &&
		len(missingTolerations(a, b))+len(missingTolerations(b, a)) == 0 &&
		slices.EqualFunc(a.Spec.TopologySpreadConstraints, b.Spec.TopologySpreadConstraints, sameKey)
}

// hidesInjection reports whether a running Pod seems to have an injection that cannot be removed, because
// a later webhook has dropped the record or changed the injected terms. The record is the annotation in which
// our webhook lists what it injected.
func hidesInjection(standing *audit.Standing, running, original *corev1.Pod) bool {
	if record := affinityclass.RecordedInjection(running.Annotations); record != nil {
		// The record lists injected node affinity, but reverting it left the required terms as they were.
		return record.NodeAffinity != nil && equality.Semantic.DeepEqual(requiredTerms(running), requiredTerms(original))
	}

	// Without a record, an injection is likely if a template of the workload gets one. An Outdated Pod
	// is the exception: it violates its class, so it cannot have that injection.
	return !standing.Outdated && slices.ContainsFunc(standing.Workload.Standings, func(other *audit.Standing) bool {
		return isTemplateStanding(other) && other.Injected
	})
}

// followsOperator reports whether a Pod has the scheduling fields of some role in its operator's resource.
// A role is one of the kinds of Pods that the resource describes, and the scan has a template for each.
// It returns true if the resource has no known roles.
func followsOperator(workload *audit.WorkloadRecord, controller *metav1.OwnerReference, pod *corev1.Pod) bool {
	hasRoles := false
	for _, standing := range workload.Standings {
		request, _ := standing.Review()
		if controller == nil || request.Template == nil || request.Template.Owner.UID != controller.UID {
			continue
		}

		role := corePod(request.Namespace, &request.Pod)
		hasSelector := labels.SelectorFromValidatedSet(role.Spec.NodeSelector).Matches(labels.Set(pod.Spec.NodeSelector))
		hasTerms := requiredTerms(role) == nil || equality.Semantic.DeepEqual(requiredTerms(role), requiredTerms(pod))
		if hasSelector && hasTerms && len(missingTolerations(role, pod)) == 0 {
			return true
		}
		hasRoles = true
	}
	return !hasRoles
}
