package review

import (
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/lineage"
)

// Pod evaluates a new Pod, or a Pod template from a file.
//
// It first uses cached data. Before it denies, it reads the owners, releases and classes again live.
// The binary-affinity annotation is validated for every Pod, whether or not a class applies.
func (r *Reviewer) Pod(ctx context.Context, req *Request) Verdict {
	if req.needsRuntimeClass() {
		return r.withRuntimeClass(req, func(merged *Request) Verdict { return r.Pod(ctx, merged) })
	}
	if req.isMirrorPod() {
		return r.newPodReview(req).verdict(NotGoverned, MirrorPod)
	}
	if !req.Stored && !req.BeforeMutation && req.ready == nil && req.Template == nil {
		created := *req
		created.mutated, req = true, &created
	}
	reads := r.begin(req.Namespace)
	found := r.findClasses(ctx, req, reads)
	if verdict, denied := found.denyBinary(); denied {
		return verdict
	}
	found.unconfirmed = true
	verdict := r.evaluateCached(ctx, found)
	var live lineage.Getter
	if verdict.Kind == Denied || found.unresolved() {
		live = reads.Live()
	}
	if verdict.Kind == Denied {
		found = r.findClasses(ctx, req, live)
		verdict = r.evaluateLive(ctx, found)
	}
	verdict = found.addNotices(r.tolerate(ctx, found, verdict, reads, live))
	return r.checkNeighbours(ctx, found, verdict)
}

// Template evaluates a workload's Pod template from cached data. The caller only warns with the
// result, so that the author learns at once how the Pods will be treated.
func (r *Reviewer) Template(ctx context.Context, req *Request) Verdict {
	template := *req
	template.BeforeMutation = true
	if template.needsRuntimeClass() {
		return r.withRuntimeClass(&template, func(merged *Request) Verdict { return r.Template(ctx, merged) })
	}
	reads := r.begin(req.Namespace)
	found := r.findClasses(ctx, &template, reads)
	v, denied := found.denyBinary()
	if !denied {
		v = r.tolerate(ctx, found, r.evaluateCached(ctx, found), reads, nil)
	}
	if v.Kind == Denied && len(v.Warnings) == 0 {
		found.setWarnings(&v)
	}
	if policies, err := r.policies.Current(ctx, req.Namespace); err == nil && req.Template != nil {
		if text := found.classChangeWarning(policies); text != "" {
			v = v.prependWarning(text)
		}
	}
	if text := r.firstPodWarning(ctx, found); text != "" {
		v = v.prependWarning(text)
	}
	return found.addNotices(v)
}

func (r *Reviewer) evaluateLive(ctx context.Context, found *podReview) Verdict {
	if found.unresolved() {
		return r.evaluateCached(ctx, found) // the denial is about the owner, which was read live
	}
	policies, err := r.policies.Live(ctx, found.request.Namespace, found.neededClasses())
	if err != nil {
		return found.policyUnread(err)
	}
	r.useNodes(ctx, found, true)
	found.cachedPolicies, _ = r.policies.Current(ctx, found.request.Namespace) // only for suggestions
	return found.evaluate(policies)
}

func (r *Reviewer) evaluateCached(ctx context.Context, found *podReview) Verdict {
	policies, err := r.policies.Current(ctx, found.request.Namespace)
	if err != nil {
		return found.policyUnread(err)
	}
	return found.evaluate(policies)
}

// findClasses walks the Pod's owners and collects the classes that apply to it.
func (r *Reviewer) findClasses(ctx context.Context, req *Request, get lineage.Getter) *podReview {
	found := r.newPodReview(req)
	if r.options.Class == "" {
		found.outcome = lineage.Trace(ctx, req.Subject(), get)
	}
	found.readRequestedClasses()
	r.useNodes(ctx, found, false)
	found.boundVolumes = r.volumeReader(ctx, req)
	if found.unresolved() && r.options.Deployers != nil {
		found.deployers = func() ([]*lineage.Object, error) { return r.options.Deployers.Deploying(ctx, req.Namespace) }
	}
	return found
}

func (r *Reviewer) newPodReview(req *Request) *podReview {
	found := &podReview{request: req, options: &r.options, record: affinityclass.RecordedInjection(req.Pod.Metadata.Annotations)}
	found.readBinary()
	return found
}

// Update evaluates an update of a Pod. Only three changes matter: a new binary-affinity value, added
// tolerations, and the removal of the last scheduling gate.
func (r *Reviewer) Update(ctx context.Context, req *Request, old *Pod) Verdict {
	verdict, notes := Verdict{Kind: NotGoverned, Reason: Unchanged}, []string(nil)
	if changesBinaryValue(&req.Pod, old) {
		verdict = r.evaluateBinaryChange(ctx, req, old)
		notes = verdict.Warnings
	}
	if !verdict.Admits() {
		return verdict
	}
	if !removesLastGate(&req.Pod, old) {
		if added := addedTolerations(&req.Pod, old); len(added) > 0 {
			if v := r.evaluateAddedTolerations(ctx, req, added); v.Wrong() {
				v.Warnings = slices.Concat(notes, v.Warnings)
				return v
			}
		}
		return verdict
	}
	gate := *req
	gate.Pod.Metadata = old.Metadata // ignore owners that are removed in the same update
	gate.ready = &gateRemoval{notes}
	weighted := verdict.Facts.Weighted
	verdict = r.Pod(ctx, &gate)
	if verdict.Admits() {
		verdict.Facts.Weighted = weighted
	}
	return verdict
}

// evaluateBinaryChange validates a changed binary-affinity value. The value has no effect on the
// existing Pod, which keeps the affinity terms that it was created with.
func (r *Reviewer) evaluateBinaryChange(ctx context.Context, req *Request, old *Pod) Verdict {
	changed := *req
	changed.changesBinary = true
	changed.Pod.Metadata = old.Metadata // use the owners from before the update
	changed.Pod.Metadata.Annotations = req.Pod.Metadata.Annotations
	found := r.findClasses(ctx, &changed, r.begin(req.Namespace))
	if len(found.invalid) > 0 {
		return found.binaryMalformed()
	}
	v := found.addNotices(found.verdict(Allowed, BinaryChanged))
	v.Warnings = append(v.Warnings, clip(fmt.Sprintf("%s: %s applies only to new Pods; this Pod keeps the affinity terms that it was created with", found.title(), binaryField())))
	return v
}

func changesBinaryValue(pod, old *Pod) bool {
	value, found := pod.Metadata.Annotations[binaryaffinity.Annotation]
	before, had := old.Metadata.Annotations[binaryaffinity.Annotation]
	return found != had || value != before
}

// removesLastGate reports whether the update makes the Pod schedulable. After that, its node
// constraints cannot change.
func removesLastGate(pod, old *Pod) bool {
	return len(old.Spec.SchedulingGates) > 0 && len(pod.Spec.SchedulingGates) == 0
}
