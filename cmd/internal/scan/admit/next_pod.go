package admit

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the next Pod of a replica, which is the Pod that the scheduler would get if the replica were
// created now. The restart stage then tries to place that Pod. The file makes no API request.
//
// Start reading at AdmitNextPod. It builds the Pod as its controller would, applies the built-in admission plugins,
// and adds the Pod's classes. A class arrives in one of two ways: the webhook injects it into the Pod, or it is
// delivered, which means that the chart of the Pod's HelmRelease renders it into the template.

// Variant selects how much of the policy a new Pod has.
type Variant int

// The variants.
const (
	WithPolicy    Variant = iota
	WithoutPolicy         // nothing is injected or delivered
	WithoutClass          // the constraints that its author wrote to satisfy the class are removed too
)

// Replica describes one new Pod of a workload.
type Replica struct {
	Source   *Item // the existing Pod that it replaces, or the template of a missing one
	Name     string
	Revision string // empty to keep that of the running Pods
	Sample   *Item  // a running Pod that shows what other webhooks add to a missing one, or nil
	// KeepsExtras gives it every container and request that only the running Pod has, even if those may come from an
	// older template.
	KeepsExtras bool
}

// ReachesScheduler reports whether a new Pod would be admitted, now or once its chart has the class.
func (r *Admission) ReachesScheduler(it *Item) bool {
	from := it.Replacement
	if from == nil || from.IsUndecodable() {
		return false
	}

	awaitsClass := r.chartAwaitsClass(from)
	return from.Verdict == review.NotGoverned || from.Review.NextVerdict.Admits() || awaitsClass
}

// chartAwaitsClass reports whether Flux is yet to render the chart of a Pod or template with its present class.
func (r *Admission) chartAwaitsClass(it *Item) bool {
	_, next := r.redelivery(it)
	return next != nil
}

// GetsOtherConstraints reports whether the replacement of a Pod of the current revision would have other node
// constraints, tolerations or topology spread.
func (r *Admission) GetsOtherConstraints(it *Item) bool {
	if !it.Request.Stored {
		return false
	}

	// Building the next Pod is expensive, so first check whether anything could make it differ.
	wasInjected := it.PodAnnotations()[affinityclass.InjectedAnnotation] != ""
	willBeInjected := it.Replacement.NextInjection() != nil
	mayDiffer := wasInjected || willBeInjected || r.IsRedelivered(it) || it.Replacement != it
	if !mayDiffer {
		return false
	}

	// An earlier version of the webhook may have injected the same constraints in another form. Only a new template starts
	// a rollout for a difference in spelling.
	existing, next := it.ExistingPod(), r.NextPodOf(it)
	keepsTemplate := !it.IsReplacedByChange() && !r.IsRedelivered(it)
	if wasInjected && keepsTemplate {
		return !constraints.Equivalent(existing, next)
	}
	return !constraints.Equal(existing, next)
}

// IsRedelivered reports whether Flux renders the chart of a Pod again, with another class.
func (r *Admission) IsRedelivered(it *Item) bool {
	previous, next := r.redelivery(it.Replacement)
	return len(previous) > 0 || len(next) > 0
}

// ReliesOnChart reports whether the next Pod of a Pod or template is admitted on the assumption that its chart follows
// another class. That is not so if it gets the class by injection, or if the webhook is not called for it.
func (r *Admission) ReliesOnChart(it *Item) bool {
	previous, next := r.redelivery(it.NextPodSource())
	return it.Governed && len(previous)+len(next) > 0
}

// NextPod returns the next Pod of a replica, which the caller may modify. For the template of a DaemonSet,
// it returns the Pod by which the controller chooses the nodes.
func (r *Admission) NextPod(replica Replica, with Variant) *corev1.Pod {
	pod, _ := r.AdmitNextPod(replica, with)
	return pod
}

// NextPodOf returns the Pod that would be created in the place of a Pod, or from a template, under the policy.
func (r *Admission) NextPodOf(it *Item) *corev1.Pod {
	return r.NextPod(Replica{Source: it}, WithPolicy)
}

// AdmitNextPod is like NextPod, and also returns the result of built-in admission.
func (r *Admission) AdmitNextPod(replica Replica, with Variant) (*corev1.Pod, podmodel.Result) {
	from := replica.Source.NextPodSource()
	request := from.Review.Evaluated
	reverted := from.NextFacts().Reverted // an earlier injection that the webhook would remove

	// A gated Pod without a controller is never created again, so the scheduler gets it as it is.
	if with == WithPolicy && podrequest.IsScheduledAsIs(request) {
		return from.ExistingPod().DeepCopy(), podmodel.Result{}
	}

	// Build the Pod as its controller would, and apply built-in admission. The request is for one of three things:
	// an existing Pod, the template of a DaemonSet, or (the default case) anything else, usually another template.
	var pod *corev1.Pod
	var admission podmodel.Result
	webhookMutates := from.Governed
	switch {
	case request.Stored:
		pod = r.podLike(from, replica)
		admission = podmodel.Admit(pod, r.Cluster.State)

	case podrequest.IsDaemonTemplate(request):
		// The webhook changes the template of a DaemonSet only when the DaemonSet is written.
		webhookMutates = webhookMutates && request.Template.IsBeingWritten()
		webhookReverts := webhookMutates && reverted != nil

		pod = daemonTemplate(from.Subject)
		if with != WithPolicy || webhookReverts {
			affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
		}

	default:
		// planDaemonPods builds an Item for each node of a DaemonSet. In such an Item, from.Request is still the
		// template, while request is the Pod for that node. The node was chosen with the injection in the template,
		// so the Pod keeps that injection even without the policy.
		isBuiltDaemonPod := podrequest.IsDaemonTemplate(from.Request)
		keepsInjection := with != WithPolicy && isBuiltDaemonPod

		pod = podrequest.Pod(request, from.FullSpec).DeepCopy()
		if webhookMutates && !keepsInjection {
			reverted.Revert(pod)
		}

		// A request lacks what the controller adds to a Pod, such as claims, so that comes from the workload. A Pod whose
		// template the change replaces is evaluated as the new template.
		t := from.TemplateOf // nil for a Pod
		if from.IsPod() && from.IsReplacedByChange() && from.Workload.Template() != nil {
			t = from.Workload.Template().TemplateOf
		}
		if t != nil {
			r.completePod(pod, t, replica)
		}
		admission = podmodel.Admit(pod, r.Cluster.State)
	}

	r.applyClasses(pod, from, with, webhookMutates)
	if !podrequest.IsDaemonTemplate(request) {
		admission.AssumeTolerations(pod, r.Cluster.State)
	}
	return pod.DeepCopy(), admission
}

// podLike returns the Pod that a controller would create in place of an existing Pod. It builds that Pod from the
// workload's template if a rollout would use the template. Otherwise, and for a DaemonSet, whose Pods are pinned to
// their nodes, it copies the existing Pod.
func (r *Admission) podLike(it *Item, replica Replica) *corev1.Pod {
	template := it.Workload.Template() // not nil if RollsOut is true
	getsCurrentTemplate := it.Workload.RollsOut() && !template.TemplateOf.KeepsRevision(it.Object.Name)
	if !getsCurrentTemplate || podrequest.IsDaemonTemplate(template.Request) {
		return asCreated(it.Subject)
	}

	pod := podrequest.Pod(template.Request, template.FullSpec).DeepCopy()
	r.completePod(pod, template.TemplateOf, replica)
	return pod
}

// asCreated returns an existing Pod as its controller created it, without the injection that its annotation records.
// The exception is a Pod that has only inherited that record from the template of its DaemonSet. It keeps those
// constraints, because its replacement gets them from the template again.
func asCreated(existing *inventory.Subject) *corev1.Pod {
	pod := existing.ExistingPod()
	if existing.IsDaemonPod() {
		record := affinityclass.RecordedInjection(pod.Annotations)
		isRecordOfTemplate := record != nil && record.Sources != nil && record.Node == ""
		if isRecordOfTemplate {
			pod.Annotations = labels.Merge(pod.Annotations, labels.Set{affinityclass.InjectedAnnotation: ""})
		}
	}
	return inventory.AsCreated(pod)
}

// completePod turns a copy of a template into the Pod of a replica.
func (r *Admission) completePod(pod *corev1.Pod, t *inventory.Controller, replica Replica) {
	// A running Pod, the sample, shows what other webhooks add to the template. It is of no use without its containers.
	var running nextpod.Sample
	sample := replica.Sample
	if replica.Source.IsPod() {
		sample = replica.Source
	}
	if sample != nil && sample.ExistingPod().Spec.Containers != nil {
		// If the sample was built from this same template, its differences from the template count as the work of
		// other webhooks. That does not hold in these cases:
		//
		//   - The sample is of an older revision, or a predicted change replaces its template.
		//   - The template is a proposed edit.
		//   - The sample belongs to a DaemonSet, whose controller rewrites the node affinity of each Pod.
		isProposed := replica.Source.NextPodSource().hasNoPodsYet
		sameTemplate := !sample.IsOlder() && !isProposed && t.Owner.GroupKind != inventory.DaemonSet
		if sameTemplate && t.Owner.GroupKind == inventory.CronJob { // a Job keeps the template that its CronJob had
			sameTemplate = inventory.IsBuiltFrom(sample.Subject, r.Inventory.ControllersOf(sample.Subject))
		}

		// A Pod shows what webhooks add only by comparison with its own template, so prefer one whose template is known.
		if !sameTemplate && !r.Inventory.HasStoredTemplate(sample.Subject, t) {
			sample = cmp.Or(sample.Workload.CurrentPod, sample)
		}
		running = nextpod.Sample{Pod: asCreated(sample.Subject), SameTemplate: sameTemplate}
		if !sameTemplate && !replica.KeepsExtras {
			running.Template = r.Inventory.TemplateOfPod(sample.Subject, t)
		}
		if sample.superseded {
			// Admission gave the sample other node constraints than a dry run gets now. The template has the new ones.
			constraints.CopyNodeConstraints(&running.Pod.Spec, &pod.Spec)
		}
	}

	t.Build(pod, cmp.Or(replica.Name, replica.Source.Object.Name), replica.Revision, running, r.Cluster.State)
}

// applyClasses adds to a Pod the classes that its chart and the webhook would add. For the variants without the
// policy, it removes classes instead.
func (r *Admission) applyClasses(pod *corev1.Pod, from *Item, with Variant, webhookMutates bool) {
	v := from.Review.NextVerdict
	previous, next := r.redelivery(from)
	for _, old := range previous {
		constraints.RemoveClass(pod, old)
	}

	if with == WithPolicy {
		delivered, err := affinityclass.Inject(pod, next...)
		if err == nil && delivered != nil {
			delivered.TopologySpread = nil // a chart spreads by its own labels, if at all
			delivered.Apply(pod)
		}
		// What the webhook adds to a Pod of the previous class does not apply once the chart has the next one.
		if webhookMutates && len(next) == 0 {
			constraints.InjectRevision(pod, from.Review.injectionFor(pod.Name))
		}
		return
	}

	// Both other variants remove a class that the chart has delivered. WithoutClass also removes the constraints that
	// the author wrote to satisfy a class. Where injection is on, the author had no need to write any, so the Pod's
	// constraints serve another purpose and stay.
	removesWritten := with == WithoutClass && !r.Cluster.Settings(pod.Namespace).Inject
	for _, class := range r.Cluster.LimitOf(pod.Namespace, v).Classes {
		isDelivered := class == r.Cluster.ClassOfRelease(v.Facts.Release)
		if isDelivered || removesWritten {
			constraints.RemoveSelector(pod, class)
		}
	}
}

// redelivery returns the classes that a Pod's chart has now and will have next, if Flux is yet to
// render it with another class or with a changed one. For example, while a release changes from class a to b,
// previous is [a] and next is [b]. The next Pod then loses the constraints of a and gets those of b. Both results
// are nil if the class does not reach the Pod through its chart.
func (r *Admission) redelivery(from *Item) (previous, next []*affinityclass.Class) {
	v := from.Review.NextVerdict
	release := v.Facts.Release
	isInjected := v.Facts.Injection != nil && from.Governed && v.Reason != review.ClassChanging
	if release == nil || v.Reason == review.Exempt || isInjected {
		return nil, nil
	}

	class := r.Cluster.ClassOfRelease(release)

	// A predicted change may edit or replace the class. Delivered has the class as it was before that change.
	if change := r.Cluster.Change; change != nil {
		old := change.Delivered[inventory.ReleaseName(release)]
		keepsName := old != nil && class != nil && old.Name() == class.Name()
		chartMissesEdit := keepsName && policy.DeliveredClass(release) == ""
		if old != nil && old != class && !chartMissesEdit {
			previous = append(previous, old)
		}
	}

	// The release may also be in the middle of a real change of class.
	if inventory.IsChangingClass(release) {
		previous = append(previous, r.Cluster.Policy().ExistingClasses(policy.OfRelease(release).Previous)...)
	}

	if class == nil {
		return previous, nil
	}

	// An underived release names a class that it has not received yet, so its chart gets the class for the first time.
	if len(previous) > 0 || inventory.IsChangingClass(release) || policy.Underived(release) {
		next = append(next, class)
	}
	return previous, next
}
