package admit

import (
	"context"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file asks the API server what its admission plugins do to the next Pod of a template. It works on families,
// each of which is a template with the running Pods that were built from it. By now, assumeAdditions (plugins.go) has
// guessed from those Pods which node constraints other plugins add. A dry run confirms or corrects that guess.

// dryRunGate marks the Pods that `adopt` and `why` send as dry runs.
//
// They are never stored. See docs/reference/rules.md#other-admission-plugins.
//
// The gate makes the server postpone its verdict, so that the API server returns even a Pod that violates
// its class. The scan then evaluates that Pod in its own Scenario.
//
// Type: scheduling gate. On: Pod. Set by: `affinityctl`.
//
//reference:table pod-keys
const dryRunGate = "affinity.cozystack.io/dry-run"

// dryRunAll sends dry runs in the namespaces that show signs of another plugin: an annotation, or a Pod with
// constraints that its template lacks.
func dryRunAll(ctx context.Context, e *evaluate.Evaluator, r *Admission, families []*family) {
	hasPlugin := map[string]bool{}
	for _, f := range families {
		namespace := f.template.Object.Namespace
		if !hasPlugin[namespace] {
			podsHaveAdditions := f.template.plugins != nil
			hasPlugin[namespace] = podsHaveAdditions || len(r.Cluster.State.AdmissionNotes(namespace)) > 0
		}
	}

	workqueue.ParallelizeUntil(ctx, workers, len(families), func(n int) {
		f := families[n]
		if !hasPlugin[f.template.Object.Namespace] || f.template.IsFinished() {
			return
		}
		if err := f.reviseByDryRun(ctx, e, r); err != nil {
			// Keep the guess, and record why it could not be confirmed.
			assumed := f.template.Plugins()
			assumed.DryRunErr = err
			f.template.plugins = &assumed
		}
	})

	for _, f := range families { // a Pod can be in two families, so this is not done in parallel
		f.markSuperseded(r.Cluster)
	}
}

// markSuperseded marks each running Pod whose node constraints differ from those of the dry run. Such a Pod no longer
// shows what its replacement would be.
func (f *family) markSuperseded(c *inventory.Cluster) {
	observed := f.template.Plugins().observed
	if observed == nil {
		return // no dry run has revised the template's verdict
	}

	for _, it := range f.pods {
		if f.differs(specWithoutInjection(it), observed) {
			f.supersede(c, it)
		}
	}
}

// supersede makes the template stand for the replacement of a running Pod. If either the Pod or its replacement violates
// the class, but not both, the Pod also gets the verdict of its replacement, unless it belongs to a DaemonSet.
func (f *family) supersede(c *inventory.Cluster, it *Item) {
	// A Pod can be in the families of both its ReplicaSet and its Deployment. Only the topmost template counts,
	// because setReplacements replaces a superseded Pod with that template.
	if f.template.TemplateOf.Controlled {
		return
	}

	it.superseded = true
	if f.isDaemonSet() {
		return // the verdict on the replacement depends on its node, so planDaemonPods evaluates it
	}

	next := f.template.Review.Verdict
	onlyPodViolates := it.Review.Verdict.HasViolation() && !next.HasViolation()
	onlyReplacementViolates := next.HasViolation() && !it.Review.Verdict.HasViolation()
	if onlyPodViolates || onlyReplacementViolates {
		revised := *it.Review
		revised.Verdict = next
		revised.NextVerdict = next
		it.setReview(c, &revised)
		it.Outdated = onlyPodViolates
	}
}

func (f *family) differs(a, b *corev1.PodSpec) bool {
	return !f.difference(a, b).IsEmpty() || !f.difference(b, a).IsEmpty()
}

// reviseByDryRun replaces what the running Pods suggest with what the API server does now. It updates the plugins of
// the template, and may replace its Review.
func (f *family) reviseByDryRun(ctx context.Context, e *evaluate.Evaluator, r *Admission) error {
	// 1. Send the Pod as its controller would.
	template := f.template
	written, err := e.DryRuns.Template(ctx, template.Object)
	if written == nil {
		return err // err is nil if the workload is to get no dry run
	}
	sent := f.newPod(written)
	created, err := e.DryRuns.Create(ctx, sent)
	if err != nil {
		return err
	}
	observed := &nextpod.WithoutInjection(created).Spec
	added := f.addedTo(r.Cluster, observed)
	if f.isDaemonSet() && !added.IsEmpty() {
		return nil // the controller chooses the nodes without the additions, so only its running Pods show the result
	}

	// 2. Evaluate the template with the constraints of the dry run. That is not needed if the guess from the running
	// Pods was right, with one exception. assumeAdditions never makes a verdict worse, so if the guessed constraints
	// violate the class, the template's Review does not show that violation yet.
	differingIndex := slices.IndexFunc(f.pods, func(it *Item) bool { return f.differs(specWithoutInjection(it), observed) })
	somePodDiffers := differingIndex >= 0
	confirmsGuess := len(f.pods) > 0 && !somePodDiffers
	guess := template.Plugins()
	found := guess
	if !confirmsGuess || guess.Violates {
		revised := f.asWritten
		if !added.IsEmpty() {
			revised = f.reviewAs(ctx, e, r, observed)
		}
		template.setReview(r.Cluster, revised)
		found = *f.describe(r, added, revised.Verdict)
		found.observed = observed
	}
	if somePodDiffers {
		found.Retired = f.difference(observed, specWithoutInjection(f.pods[differingIndex]))
	}

	// 3. If the Pod would get constraints from its class that the first dry run lacked, as before an adoption, send it
	// again with them. Another plugin may reject the selector or the tolerations of the class.
	withClass := sent.DeepCopy()
	r.applyClasses(withClass, template, WithPolicy, template.Governed)
	if !found.Violates && !constraints.Added(&created.Spec, &withClass.Spec).IsEmpty() {
		_, found.Rejection = e.DryRuns.Create(ctx, withClass)
	}
	found.Confirmed = true
	template.plugins = &found
	return nil
}

// newPod returns the Pod to send. It has the owner of a running Pod, because plugins can select Pods by their owner.
func (f *family) newPod(written *corev1.PodTemplateSpec) *corev1.Pod {
	object := f.template.Object
	pod := &corev1.Pod{Spec: written.Spec, ObjectMeta: metav1.ObjectMeta{Namespace: object.Namespace, Labels: written.Labels, Annotations: written.Annotations}}

	var owners []metav1.OwnerReference
	if t := f.template.TemplateOf; t != nil {
		controller := podmodel.Controller{Kind: object.Kind, Name: object.Name, ClaimTemplates: t.Status.ClaimTemplates}
		controller.SetFields(pod, object.Name+"-0")
		if t.Owner.UID != "" {
			owners = []metav1.OwnerReference{{APIVersion: object.APIVersion, Kind: object.Kind, Name: object.Name, UID: t.Owner.UID, Controller: new(true)}}
		}
	}

	if len(f.pods) > 0 {
		owners = slices.Clone(f.pods[0].Request.Pod.Metadata.OwnerReferences)
	}
	for i := range owners {
		owners[i].BlockOwnerDeletion = nil // it can need a permission that the user lacks
	}
	pod.Name = ""
	pod.GenerateName = strings.TrimSuffix(object.Name, "*") + "-" // "*" marks a name that is itself yet to be generated
	pod.OwnerReferences = owners

	if pod.Spec.NodeName == "" { // the API server rejects a Pod with both a nodeName and scheduling gates
		pod.Spec.SchedulingGates = append(pod.Spec.SchedulingGates, corev1.PodSchedulingGate{Name: dryRunGate})
	}
	return pod
}
