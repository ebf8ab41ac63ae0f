// Package admit is the second stage of a scan. It gives each Pod and template a verdict, groups them by
// workload, and determines the Pod that would be created in the place of each.
//
// An [Item] is one Pod or template. Its [Review] is the verdict that the webhook would give, and its [Effect] is
// what that verdict means in a namespace that may not be governed. Its Replacement is the Item from which its next
// Pod is built: a running Pod stands for its own replacement, unless the template has changed since.
package admit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Run evaluates the subjects in the Evaluator's Scenario. It fails only if ctx ends.
func Run(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory) (*Admission, error) {
	r := &Admission{Cluster: e.Cluster, Inventory: in, Items: selectItems(e.Cluster, in)}

	// 1. Evaluate each Pod and template.
	reviewAll(ctx, e, r)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	reviewWithPlugins(ctx, e, r)

	// 2. Group them by workload, and determine what would replace each Pod.
	workloads, byKey := groupByWorkload(in, r.Items)
	r.Workloads = workloads
	for _, w := range workloads {
		w.CurrentPod = findCurrentPod(in, w)
		setReplacements(in, w)
		planDaemonPods(ctx, e, r, w)
		predictDaemonNodes(ctx, e, in, w)
		w.PluginAnnotations = findAnnotations(r, w)
		w.IgnoredClass = findIgnoredClass(ctx, e, w)
	}

	// 3. Some workloads get no Item in step 1, because their controller stands for them, as an operator's resource
	// does for its StatefulSet. Their volumes are still checked against their class, so find that class.
	for _, t := range in.Storage {
		namespace := t.Owner.Namespace
		if !e.Includes(namespace) || e.IsExcluded(namespace) {
			continue
		}

		verdict := e.Verdict(ctx, new(*t.Storage))
		top := t // the topmost controller
		if above := in.ControllersAbove(namespace, t.Owner.Owners); len(above) > 0 {
			top = above[len(above)-1]
		}
		item := NewItem(inventory.TemplateSubject(t, t.Storage), &verdict)
		r.Storage = append(r.Storage, Storage{Item: item, Controller: byKey[top.Key()]})
	}
	return r, ctx.Err()
}

// selectItems starts an Item for each subject in the scanned namespaces: first the templates in the order of
// Kinds.WorkloadKinds, and then the Pods. It skips a Pod that is about to end, because its replacement is evaluated
// separately. It also skips the Pod of a DaemonSet on a deleted node, which gets no replacement.
func selectItems(c *inventory.Cluster, in *inventory.Inventory) (items []*Item) {
	byKind := map[schema.GroupKind][]*Item{}
	for _, s := range in.Subjects {
		kind := state.Pod
		if !s.IsPod() {
			kind = s.TemplateOf.Owner.GroupKind
		}
		isScheduledDaemonPod := s.IsDaemonPod() && s.IsScheduled()
		endsWithNode := isScheduledDaemonPod && len(c.Nodes()) > 0 && c.Node(s.Node) == nil
		if c.Includes(s.Object.Namespace) && !s.EndsSoon(c.Now) && !endsWithNode {
			byKind[kind] = append(byKind[kind], &Item{Subject: s})
		}
	}

	for _, kind := range append(in.Kinds.WorkloadKinds(), state.Pod) {
		items = append(items, byKind[kind]...)
	}
	return items
}

const workers = 16 // concurrent evaluations; most of the time is spent waiting for owner reads

// reviewAll sets the verdict of every Item. The Pods of a Group share a verdict, unless it depends on which Pod it is for.
func reviewAll(ctx context.Context, e *evaluate.Evaluator, r *Admission) {
	// Adjacent Items of the same Group form a batch. starts has the index at which each batch begins.
	var starts []int
	for at, it := range r.Items {
		if at == 0 || it.Group() != r.Items[at-1].Group() {
			starts = append(starts, at)
		}
	}
	batches := len(starts)
	starts = append(starts, len(r.Items)) // the end of the last batch

	children := annotatedChildren(r.Inventory)
	exemptsSingleReplicas := slices.ContainsFunc(e.State.Policy().Exemptions(), selectsReplicas)
	workqueue.ParallelizeUntil(ctx, workers, batches, func(n int) {
		var shared *Review
		var effect *Effect
		var isOutside func(node string) bool
		var evaluated *review.Request
		var holdsForReplicas bool

		// The first Item of the batch is evaluated, and the others reuse its result if possible.
		for _, it := range r.Items[starts[n]:starts[n+1]] {
			isOtherReplica := it.Request != evaluated || hasClaimTemplates(it.Request)
			if shared == nil || messageNamesPod(shared) || isOtherReplica && !holdsForReplicas {
				subject := withLikelyPin(e.Cluster, r.Inventory, it.Subject)
				subject = withOwnClaims(withChild(subject, children))
				var readVolumes bool
				shared, readVolumes = reviewWithVolumes(ctx, e, r.Inventory, subject)
				evaluated = it.Request
				holdsForReplicas = !readVolumes && !exemptsSingleReplicas && passesSilently(shared)
				effect = effectOf(e.Cluster, it.Object.Namespace, shared)
				isOutside = OutsideChecker(e.Cluster, it.Object.Namespace, shared.Verdict)
			}

			it.Review = shared
			if it.IsManagedElsewhere() { // no Pod of this template is known to reach the webhook
				it.Effect = &Effect{Verdict: review.NotGoverned}
			} else {
				it.Effect = effect
			}

			it.Outside = it.IsScheduled() && !it.IsReplacedByChange() && isOutside(it.Node)
		}
	})
}

// reviewWithVolumes is like reviewSubject, and also reports whether the evaluation has read the volumes of the Pod.
func reviewWithVolumes(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory, s *inventory.Subject) (found *Review, readVolumes bool) {
	if len(s.Request.Pod.Spec.Claims) == 0 { // most Pods have no claims, and so need no copy of the Evaluator
		return reviewSubject(ctx, e, in, s), false
	}
	watched, hasReadVolumes := e.WatchVolumes()
	found = reviewSubject(ctx, watched, in, s)
	readVolumes = hasReadVolumes()
	if readVolumes && !s.IsPod() {
		reviewOrdinals(ctx, e, found)
	}
	return found, readVolumes
}

// selectsReplicas reports whether an exemption may cover only some Pods of a StatefulSet.
func selectsReplicas(e *affinityclass.Exemption) bool {
	podSelector := e.Spec().PodSelector
	if podSelector == nil {
		return false
	}

	selector := podSelector.LabelSelector()
	return slices.ContainsFunc(inventory.ReplicaLabels, func(key string) bool {
		_, isMatched := selector.MatchLabels[key]
		return isMatched || slices.ContainsFunc(selector.MatchExpressions, func(r metav1.LabelSelectorRequirement) bool { return r.Key == key })
	})
}

// passesSilently reports whether a verdict has no text and no fixes, which could refer to one Pod's labels or claims.
func passesSilently(r *Review) bool {
	v := r.Verdict
	return v == r.NextVerdict && v.Admits() && v.Message == "" && len(v.Warnings)+len(v.Fixes) == 0
}

// messageNamesPod reports whether the text of a verdict contains the Pod's own name instead of its generateName.
func messageNamesPod(r *Review) bool {
	hasText := r.Verdict.HasViolation() || len(r.Verdict.Warnings) > 0
	return hasText && r.Evaluated.Pod.Metadata.GenerateName == ""
}

// reviewSubject evaluates a subject. An existing Pod stands for a new Pod of its revision, so the result
// includes what other mutating webhooks add.
func reviewSubject(ctx context.Context, e *evaluate.Evaluator, in *inventory.Inventory, s *inventory.Subject) *Review {
	request := new(*s.Request) // the Evaluator writes to the request
	if s.DecodeFailure != nil {
		return &Review{Evaluated: request, Verdict: s.DecodeFailure, NextVerdict: s.DecodeFailure}
	}

	// Complete the request. Stored marks an existing Pod, and s.FullSpec is the whole spec, if that is known.
	if request.Stored {
		// The original request is shared with the Pod's siblings, so add the identity of this Pod.
		request.Pod.Metadata.Name = s.Object.Name
		request.Pod.Metadata.UID = s.UID
		request.Devices = func() []string { return fixbuilder.DevicesOf(&podrequest.Pod(request, s.FullSpec).Spec) }
		if len(e.Nodes()) == 0 && isPinnedTo(&request.Pod, s.Node) {
			request.Pod.Spec.NodeName = s.Node // a pinned Pod that runs can be evaluated without reading its node
		}
	} else if s.FullSpec != nil {
		// A template lacks the tolerations that built-in admission would add.
		request.Pod.Spec.Tolerations = admittedTolerations(e.State, request, s.FullSpec)
	}

	// Choose the creator, on which exemptions depend.
	mayBeExempt := request.Stored && len(e.State.Policy().Exemptions()) > 0
	switch {
	case mayBeExempt && slices.ContainsFunc(in.ControllersOf(s), hasGates):
		// No exemption covers a Pod that is created with scheduling gates. An existing Pod may have lost its gates,
		// so its template decides. To turn exemptions off, name a creator that has none: AnyUser is a made-up user.
		// The Evaluator then does not infer a creator, which might be exempt.
		e = e.WithCreator(evaluate.AnyUser)
	case e.PredictsChange() && e.IsCreatorOpen(request) && !e.Options.AssumeNoCreator:
		// The scan predicts a change, and the creator cannot be inferred (it is open). Such a scan runs once for each
		// possible creator, so use the creator of this run; see Scanner.scanSide in package scan. AssumeNoCreator
		// rules that out, because it forbids assuming that an unknown creator is exempt.
		e = e.WithCreator(e.Change.Creator)

		// The creator of a template is normally the user who writes the workload, whose exemptions do not cover its
		// Pods. Setting TemplateController, the kind of the Pods' controller, states that the creator is that controller's account,
		// so its exemptions apply. TemplateController stays unset if the template has scheduling gates, as gated Pods are never exempt.
		if request.Template != nil && len(request.Pod.Spec.SchedulingGates) == 0 {
			request.TemplateController = podrequest.ControllerKind(request)
		}
	}

	v := new(e.Verdict(ctx, request))
	v = verdictWithOwnTemplate(ctx, e, in, s, v)

	// Each Pod of a DaemonSet is pinned to one node, so its verdict can differ from that of the template. Evaluating
	// a Pod for each node is expensive, so do that only if there is a sign of a problem.
	isDaemonSet := !s.IsPod() && podrequest.IsDaemonTemplate(request)
	lacksPods := s.Missing() > 0
	if isDaemonSet && (v.HasViolation() || lacksPods) {
		v = verdictOfDaemonPods(ctx, e, s, v)
	}

	found := &Review{Evaluated: request, Verdict: v, NextVerdict: v}
	// For a gated Pod, v is the verdict on removing the gates. The Pod that replaces it is created instead, so that
	// needs its own verdict.
	if podrequest.IsGated(request) && !podrequest.IsScheduledAsIs(request) {
		found.NextVerdict = new(e.VerdictOnCreation(ctx, new(*request)))
	}
	if request.Template == nil && fixbuilder.StandsAlone(request.Pod.Metadata.OwnerReferences) {
		found.topOwner = request.Subject()
		return found
	}
	found.top, found.topOwner = topOf(request.Subject(), e.Lineage(ctx, request.Subject()))
	return found
}

func isPinnedTo(pod *review.Pod, node string) bool {
	spec := pod.Spec.PodSpec()
	return slices.Equal(affinityclass.PinnedNodes(&spec), []string{node})
}

// hasGates reports whether a workload has exactly one template, and that template has scheduling gates.
func hasGates(t *inventory.Controller) bool {
	return len(t.Requests) == 1 && len(t.Requests[0].Pod.Spec.SchedulingGates) > 0
}

// withLikelyPin returns a copy of an existing Pod that is pinned to its node, if the Pod was probably created
// with spec.nodeName. The Pod alone does not show whether the scheduler chose its node, so there are two clues:
//
//   - Its template sets that spec.nodeName.
//   - It is a host Pod without an owner on a reserved node, as the helper Pod of a volume provisioner is.
//
// Any other subject is returned unchanged.
func withLikelyPin(c *inventory.Cluster, in *inventory.Inventory, pod *inventory.Subject) *inventory.Subject {
	isScheduledPod := pod.Request.Stored && pod.Request.Template == nil && pod.IsScheduled()
	if !isScheduledPod {
		return pod
	}

	// Pinning would overwrite a required node affinity, and adds nothing to a request that names the node.
	if pod.PlacementSpec().NodeName != "" || pod.Request.Pod.Spec.RequiredNodeAffinity() != nil {
		return pod
	}

	pins := func(t *inventory.Controller) bool {
		return len(t.Requests) == 1 && t.Requests[0].Pod.Spec.NodeName == pod.Node
	}
	isHelper := pod.PlacementSpec().Host && len(pod.PodOwners()) == 0 && c.ReservedFor(pod) != nil
	if !isHelper && !slices.ContainsFunc(in.ControllersOf(pod), pins) {
		return pod
	}

	pinned := *pod
	pinned.Request = new(*pod.Request)
	pinned.Request.Pod.Spec.Affinity = constraints.PinnedTo(pod.Node, podrequest.Pod(pod.Request, nil))
	return &pinned
}

// admittedTolerations returns the tolerations of a template after built-in admission. It leaves out
// those that the Reviewer accounts for itself: the RuntimeClass's, and the default ones, which expire.
func admittedTolerations(s *state.State, template *review.Request, fullSpec *corev1.PodSpec) []corev1.Toleration {
	own := template.Pod.Spec.Tolerations
	pod := podrequest.Pod(template, fullSpec).DeepCopy()
	pod.Spec.RuntimeClassName = nil
	podmodel.Admit(pod, s)

	expires := func(t corev1.Toleration) bool { return t.TolerationSeconds != nil }
	// Admission appends to the list, so the new tolerations follow the template's own.
	added := slices.DeleteFunc(pod.Spec.Tolerations[len(own):], expires)
	return append(slices.Clip(own), added...)
}
