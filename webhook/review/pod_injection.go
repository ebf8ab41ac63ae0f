package review

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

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

// Mutate returns the changes to a new Pod: its classes, where injection is on, and the derived
// labels in keep (see DeriveLabels). It never denies. A Pod whose class cannot be injected is left
// as it is, and validation reports why.
func (r *Reviewer) Mutate(ctx context.Context, req *Request, keep LabelSet) Mutation {
	m := Mutation{Pod: req.Pod}
	if req.isMirrorPod() {
		return m
	}
	found := r.findClasses(ctx, req, r.begin(req.Namespace))
	if policies, err := r.policies.Current(ctx, req.Namespace); err == nil {
		found.applyDefault(policies)
		classes, err := found.classesToInject(policies)
		if errors.Is(err, policy.ErrClassNotFound) { // it may be too new for the cache
			if policies, err = r.policies.Live(ctx, req.Namespace, found.neededClasses()); err == nil {
				classes, _ = found.classesToInject(policies)
			}
		}
		if injection, err := req.inject(classes); err == nil && len(classes) > 0 {
			found.relaxSpread(injection, classes)
			m.Injection, m.Classes, m.Facts = injection, classes, found.facts()
			m.Facts.Top = topOwner(found.chain())
			m.Pod, m.Patch = inject(req.Pod, injection)
		}
	}
	injected := *req
	injected.Pod, found.request = m.Pod, &injected
	labels, warnings := found.labelPatch(keep)
	m.Patch, m.Warnings = append(m.Patch, labels...), warnings
	return m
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

// neverInjected returns why the Pod is only validated, or "". The node of such a Pod is already
// chosen, so narrowing its constraints could only keep it from running.
func (r *Request) neverInjected() string {
	daemonSet := schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
	if controller := r.creation().Controller; controller != nil && *controller == daemonSet || r.Template != nil && r.Template.Owner.GroupKind == daemonSet {
		return "DaemonSet Pods are not injected"
	}
	if r.Pod.Spec.NodeName != "" && !r.Stored {
		return "Pods with spec.nodeName are not injected"
	}
	return ""
}

// classesToInject returns the classes to inject into the Pod, or none if it is not injected.
func (p *podReview) classesToInject(policies *policy.Snapshot) ([]*affinityclass.Class, error) {
	if len(p.classes) == 0 || !p.injectionIsOn(policies) || p.request.neverInjected() != "" || p.awaited() || p.ownerMayNameClass() || p.releaseMayReplaceDefault(policies) {
		return nil, nil
	}
	if _, exempt := p.findExemption(policies); exempt && !p.request.gated() {
		return nil, nil
	}
	classes := make([]*affinityclass.Class, 0, len(p.classes))
	for _, name := range p.classes {
		if why := policy.MalformedName(name); why != "" {
			return nil, errors.New(why)
		}
		class, err := policies.Class(name)
		if err != nil {
			return nil, err
		}
		classes = append(classes, class)
	}
	return classes, nil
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
// validating webhook would see. A Pod that was injected earlier is injected again from its original
// constraints, as its replacement would be.
func (p *podReview) simulateInjection(policies *policy.Snapshot) {
	if !p.request.BeforeMutation {
		return
	}
	request := *p.request
	request.BeforeMutation, p.request = false, &request
	classes, _ := p.classesToInject(policies) // evaluation reports a missing class
	if len(classes) == 0 {
		return
	}
	if request.Stored {
		request.Pod.edit(affinityclass.RecordedInjection(request.Pod.Metadata.Annotations).Revert)
	}
	if injection, err := request.inject(classes); err == nil {
		p.relaxSpread(injection, classes)
		request.Pod, p.injectionPatch = inject(request.Pod, injection)
		p.injection = injection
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

// maxInjectionRecord limits the injection annotation. All annotations of a Pod share 256 KiB.
const maxInjectionRecord = 32 << 10

// inject returns the Pod with the injection applied and recorded, and the patch that does the same.
func inject(pod Pod, injection *affinityclass.Injection) (Pod, []PatchOp) {
	if injection == nil {
		return pod, nil
	}
	const required, preferred = "requiredDuringSchedulingIgnoredDuringExecution", "preferredDuringSchedulingIgnoredDuringExecution"
	before, labels := pod.Spec, pod.Metadata.Labels
	pod.edit(injection.Apply)

	var ops []PatchOp
	if len(injection.NodeSelector) > 0 && len(before.NodeSelector) == 0 {
		ops = append(ops, PatchOp{Op: "add", Path: "/spec/nodeSelector", Value: injection.NodeSelector})
	} else {
		for _, key := range slices.Sorted(maps.Keys(injection.NodeSelector)) {
			ops = append(ops, PatchOp{Op: "add", Path: pathOf("/spec/nodeSelector", key), Value: injection.NodeSelector[key]})
		}
	}
	switch {
	case injection.NodeAffinity == nil && len(injection.Preferred) == 0:
	case before.Affinity == nil:
		ops = append(ops, PatchOp{Op: "add", Path: affinityPath, Value: pod.Spec.Affinity})
	case before.Affinity.NodeAffinity == nil:
		ops = append(ops, PatchOp{Op: "add", Path: affinityPath + "/nodeAffinity", Value: pod.Spec.Affinity.NodeAffinity})
	default:
		if injection.NodeAffinity != nil {
			ops = append(ops, PatchOp{Op: "add", Path: affinityPath + "/nodeAffinity/" + required, Value: injection.NodeAffinity.After})
		}
		ops = appendToList(ops, affinityPath+"/nodeAffinity/"+preferred, before.Affinity.NodeAffinity.Preferred, injection.Preferred)
	}
	if len(injection.ReplacedTolerations) > 0 {
		ops = append(ops, PatchOp{Op: "add", Path: "/spec/tolerations", Value: pod.Spec.Tolerations})
	} else {
		ops = appendToList(ops, "/spec/tolerations", before.Tolerations, injection.Tolerations)
	}
	ops = appendToList(ops, "/spec/topologySpreadConstraints", before.TopologySpreadConstraints, injection.TopologySpread)
	ops = append(ops, patchMap("labels", labels, pod.Metadata.Labels, LabelSet{affinityclass.WorkloadLabel})...)

	record, _ := json.Marshal(injection, json.Deterministic(true)) // plain data
	if len(record) > maxInjectionRecord {
		short := *injection
		short.NodeAffinity = nil
		record, _ = json.Marshal(&short, json.Deterministic(true))
	}
	annotations := map[string]string{}
	maps.Copy(annotations, pod.Metadata.Annotations)
	annotations[affinityclass.InjectedAnnotation] = string(record)
	ops = append(ops, patchMap("annotations", pod.Metadata.Annotations, annotations, LabelSet{affinityclass.InjectedAnnotation})...)
	pod.Metadata.Annotations = annotations
	return pod, ops
}

// explainInjection adds to the denial of a class violation why injection did not prevent it, or
// that injection would.
func (p *podReview) explainInjection(d *denial, classes []*affinityclass.Class, policies *policy.Snapshot) {
	on := p.injectionIsOn(policies)
	if why := p.request.neverInjected(); why != "" {
		if on {
			d.problem += "; " + why
		}
		return
	}
	_, err := p.request.inject(classes)
	failure, failed := errors.AsType[*affinityclass.InjectionError](err)
	switch {
	case on && p.request.ready != nil:
		d.problem, d.fix = d.problem+"; a class is injected only when a Pod is created", "delete the Pod so that it is created again"
	case on && failed && failure.Contradiction:
		d.problem, d.fix = d.problem+"; the class was not injected because "+failure.Error(), "remove the conflicting constraint, or name another class"
	case on && failed:
		d.problem, d.fix = d.problem+"; the class was not injected because "+failure.Error(), "use fewer terms, or "+d.fix
	case on:
		d.problem += "; injection is on, but the mutating webhook did not add the class or another webhook removed it"
		d.fix = "try again, or " + d.fix
	case !on && !failed && len(branches(p.outcome)) > 0:
		d.fix = fmt.Sprintf("annotate its HelmRelease with %s: %s, or %s", delivery.FormAnnotation, delivery.Pod, d.fix)
	}
}
