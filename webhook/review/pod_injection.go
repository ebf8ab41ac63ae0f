package review

import (
	"context"
	"errors"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Mutation is what the mutating webhook changes in a new Pod, apart from binary affinity.
type Mutation struct {
	Patch    []PatchOp
	Warnings []string
	// Pod is the Pod after injection. Patches that follow Patch must be computed from it.
	Pod Pod
	// Injection is nil if no class was injected.
	Injection *affinityclass.Injection
	// Classes are the classes that injection applies to the Pod, even if it already satisfies them.
	Classes []*affinityclass.Class
	// Facts identify the Pod, its top-level owner and its release. They are set with Classes.
	Facts Facts
}

// Mutate returns the changes to a new Pod: its classes, where injection is on or the Pod is pinned to
// a node, and the derived labels in keep (see DeriveLabels). It never denies. A class that cannot be
// injected is left out, and validation reports why.
func (r *Reviewer) Mutate(ctx context.Context, req *Request, keep LabelSet) Mutation {
	if req.isMirrorPod() {
		return Mutation{Pod: req.Pod}
	}
	found, plan := r.planInjection(ctx, req, false)
	m := Mutation{Pod: plan.pod, Patch: plan.patch, Injection: plan.added, Classes: plan.classes}
	if len(plan.classes) > 0 {
		m.Facts = found.facts()
		m.Facts.Top = topOwner(found.chain())
	}
	injected := *req
	injected.Pod, found.request = m.Pod, &injected
	labels, warnings := found.labelPatch(keep)
	m.Patch, m.Warnings = append(m.Patch, labels...), warnings
	return m
}

// injectionPlan is what the mutating webhook does to the scheduling fields of a Pod or template.
type injectionPlan struct {
	// decided is false if the Pod is left alone: injection is off, the Pod is exempt, or its classes
	// are not known.
	decided  bool
	classes  []*affinityclass.Class   // the classes that the Pod now satisfies
	reverted *affinityclass.Injection // the earlier injection that was removed, if any
	added    *affinityclass.Injection // nil if nothing was added
	pod      Pod
	patch    []PatchOp
}

// planInjection plans from cached data. Validation reads live data before it denies, so a plan that
// would end in a denial is made again from live data, as is every plan if live is set.
func (r *Reviewer) planInjection(ctx context.Context, req *Request, live bool) (*podReview, injectionPlan) {
	reads := r.begin(req.Namespace)
	found := r.findClasses(ctx, req, reads)
	policies, err := r.policies.Current(ctx, req.Namespace)
	if err != nil {
		return found, injectionPlan{pod: req.Pod}
	}
	found.resolve(policies)
	plan := found.plan(policies)
	if !live && (!found.injects && found.pinnedNode() == "" || found.unresolved() || !found.wouldDeny(plan.pod, policies)) {
		return found, plan
	}
	fresh := r.findClasses(ctx, req, reads.Live())
	if policies, err = r.policies.Live(ctx, req.Namespace, fresh.neededClasses()); err != nil || fresh.unresolved() {
		return found, plan
	}
	r.useNodes(ctx, fresh, true)
	fresh.resolve(policies)
	return fresh, fresh.plan(policies)
}

// wouldDeny reports whether validation would deny the Pod, now or when its scheduling gates are removed.
func (p *podReview) wouldDeny(pod Pod, policies *policy.Snapshot) bool {
	request, after := *p.request, *p
	request.Pod, after.request, after.record, after.verdictOnly = pod, &request, nil, true
	v := after.evaluate(policies)
	return v.Kind == Denied || v.Reason == Gated
}

// plan removes an earlier injection from the Pod, and adds its resolved classes. Where injection is
// off, it only adds the node constraints of a pinned Pod, which cannot change where that Pod runs.
func (p *podReview) plan(policies *policy.Snapshot) injectionPlan {
	plan := injectionPlan{pod: p.request.Pod}
	if !p.injects && p.pinnedNode() == "" || p.request.isDaemonSetTemplate() && !p.injectsDaemonSet() ||
		p.unusable.class != "" || p.awaited() || p.ownerMayNameClass() || p.releaseMayReplaceDefault(policies) {
		return plan
	}
	if _, exempt := p.findExemption(policies); exempt && !p.request.gated() && !p.request.writesTemplate {
		return plan
	}
	request, original := *p.request, *p
	original.request = &request
	if p.injects && p.record != nil {
		plan.reverted = p.record
		request.Pod.edit(p.record.Revert)
	}

	classes := slices.DeleteFunc(slices.Clone(p.compiled), func(class *affinityclass.Class) bool { return !p.mayUse(class) })
	node := original.pinnedNode()
	var err error
	if node != "" {
		plan.added, err = original.injectPinned(node, classes, policies)
	} else if plan.added, err = request.inject(classes); request.writesTemplate || request.isDaemonSetTemplate() {
		plan.added = forTemplate(plan.added)
	} else {
		p.relaxSpread(plan.added, classes)
	}
	if _, unread := errors.AsType[*policy.Unread](err); unread || !p.injects && plan.added == nil {
		return injectionPlan{pod: p.request.Pod}
	}
	if err == nil {
		plan.classes = classes
	}
	plan.decided, plan.pod = true, request.Pod
	plan.pod.edit(plan.added.Apply)
	plan.pod.setRecord(p.newRecord(plan.added, node))
	from := &p.request.Pod
	if request.Stored { // its replacement starts without the earlier injection
		from = &request.Pod
	}
	plan.patch = schedulingPatch(from, &plan.pod)
	return plan
}

// newRecord returns the record of an injection, or nil if there is nothing to record. A Pod with an
// owner gets one even without a class, because its owner may be given one before the Pod is validated.
func (p *podReview) newRecord(added *affinityclass.Injection, node string) *affinityclass.Injection {
	record := affinityclass.Injection{}
	if added != nil {
		record = *added
	} else if len(p.classes) == 0 && (p.request.Template != nil || len(p.request.Pod.Metadata.OwnerReferences) == 0) {
		return nil
	}
	record.Node, record.Sources = node, map[string]string{}
	maps.Copy(record.Sources, p.origins)
	return &record
}

// injectionIsOn reports whether the Pod's namespace, or a release on its chain, asks for injection.
func (p *podReview) injectionIsOn(policies *policy.Snapshot) bool {
	if namespace, _ := policies.Namespace(p.request.Namespace); namespace.Inject || p.options.Inject {
		return true
	}
	for _, branch := range branches(p.outcome) {
		if slices.ContainsFunc(branch.Releases(), p.options.deliversToPods) {
			return true
		}
	}
	return false
}

// deliversToPods reports whether a release's class is delivered by injection.
func (o *Options) deliversToPods(release *lineage.Object) bool {
	how, err := o.Deliveries.Select(delivery.Target{Chart: release.Release.Chart, InstalledChart: release.Release.InstalledChart, Annotations: release.Annotations})
	return err == nil && how.Form == delivery.Pod
}

// ownerMayNameClass reports whether an owner could not be read for now, and its annotation would
// decide the class. Injecting a default then could place the Pod in the wrong class for good.
func (p *podReview) ownerMayNameClass() bool {
	unknown, ok := p.outcome.(lineage.Unknown)
	return ok && !unknown.Lasting && p.request.Pod.Metadata.Annotations[policy.ClassAnnotation] == ""
}

// releaseMayReplaceDefault reports whether a Pod with an unresolved owner has only a default class,
// and may belong to a release that has another.
func (p *podReview) releaseMayReplaceDefault(policies *policy.Snapshot) bool {
	if p.deployers == nil || p.request.Pod.Metadata.Annotations[policy.ClassAnnotation] != "" {
		return false
	}
	releases, err := p.deployers()
	return err != nil || slices.ContainsFunc(releases, func(release *lineage.Object) bool {
		own := policy.OfRelease(release)
		return (own.Awaited() || own.Class != "" && !slices.Contains(p.classes, own.Class)) && !ofAnotherTenant(release, p.request.Namespace, policies)
	})
}

// simulateInjection replaces a Pod that has not passed the mutating webhook with the Pod that the
// validating webhook would see.
func (p *podReview) simulateInjection(policies *policy.Snapshot) {
	if !p.request.BeforeMutation {
		return
	}
	p.simulated = p.plan(policies)
	request := *p.request
	request.Pod, request.BeforeMutation, p.request = p.simulated.pod, false, &request
	if p.simulated.decided {
		p.record = affinityclass.RecordedInjection(request.Pod.Metadata.Annotations)
	}
}

// inject returns what the classes add to the Pod. A template stands for a Pod that its owner controls.
func (r *Request) inject(classes []*affinityclass.Class) (*affinityclass.Injection, error) {
	if len(classes) == 0 {
		return nil, nil
	}
	pod := r.Pod.core()
	if r.Template != nil {
		pod.OwnerReferences = []metav1.OwnerReference{{Kind: r.Template.Owner.Kind, Name: r.Template.Owner.Name, Controller: new(true)}}
	}
	return affinityclass.Inject(pod, classes...)
}

// core returns the fields that injection reads as a core Pod, which shares memory with p.
func (p *Pod) core() *corev1.Pod {
	pod := &corev1.Pod{Spec: p.Spec.PodSpec()}
	pod.Labels, pod.OwnerReferences = p.Metadata.Labels, p.Metadata.OwnerReferences
	pod.Spec.Tolerations, pod.Spec.TopologySpreadConstraints = p.Spec.Tolerations, p.Spec.TopologySpreadConstraints
	return pod
}

// edit applies a change of a core Pod to the fields that injection writes.
func (p *Pod) edit(change func(*corev1.Pod)) {
	pod := p.core()
	change(pod)
	p.Metadata.Labels, p.Spec.Constraints = pod.Labels, affinityclass.ConstraintsOf(&pod.Spec)
	p.Spec.Tolerations, p.Spec.TopologySpreadConstraints = pod.Spec.Tolerations, pod.Spec.TopologySpreadConstraints
}
