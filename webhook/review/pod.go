package review

import (
	"context"
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/lineage"
)

// Pod judges a Pod, or the Pod template in a file. A verdict of Denied was
// reached on live reads: the chain, its releases and their classes are read
// again before anything is denied. An allowed Pod is judged from memory where
// memory has it. The binary value rests on the Pod alone, whatever governs it:
// the walk then only tells whose Pod it is.
func (r *Reviewer) Pod(ctx context.Context, req *Request) Verdict {
	if req.mirror() {
		return r.review(req).verdict(NotGoverned, MirrorPod)
	}
	reads := r.begin(req.Namespace)
	found := r.find(ctx, req, reads)
	if verdict, denied := found.denyBinary(); denied {
		return verdict
	}
	verdict := r.judge(ctx, found)
	var live lineage.Getter
	if verdict.Kind == Denied || found.unresolved() {
		live = reads.Live()
	}
	if verdict.Kind == Denied {
		found = r.find(ctx, req, live)
		verdict = r.judgeLive(ctx, found)
	}
	verdict = found.announce(r.tolerate(ctx, found, verdict, reads, live))
	return r.satisfiable(ctx, found, verdict)
}

// Template looks at the Pod template of a workload, from memory, and only warns:
// whoever writes it learns at once what its Pods will be told.
func (r *Reviewer) Template(ctx context.Context, req *Request) Verdict {
	reads := r.begin(req.Namespace)
	found := r.find(ctx, req, reads)
	v, denied := found.denyBinary()
	if !denied {
		v = r.tolerate(ctx, found, r.judge(ctx, found), reads, nil)
	}
	if v.Kind == Denied && len(v.Warnings) == 0 {
		found.repeat(&v)
	}
	if text := r.deadEnd(ctx, found); text != "" {
		v = v.alsoWarn(text)
	}
	return found.announce(v)
}

func (r *Reviewer) judgeLive(ctx context.Context, found *podReview) Verdict {
	if v, ok := found.unfollowed(); ok {
		return v
	}
	policies, err := r.policies.Live(ctx, found.request.Namespace, found.classesAsked())
	if err != nil {
		return found.policyUnread(err)
	}
	return found.judge(policies)
}

func (r *Reviewer) judge(ctx context.Context, found *podReview) Verdict {
	policies, err := r.policies.Current(ctx, found.request.Namespace)
	if err != nil {
		return found.policyUnread(err)
	}
	return found.judge(policies)
}

// find walks the lineage and names the classes that govern the Pod.
func (r *Reviewer) find(ctx context.Context, req *Request, get lineage.Getter) *podReview {
	found := r.review(req)
	if r.options.Class != "" {
		found.classes = []string{r.options.Class}
		return found
	}
	found.outcome = lineage.Trace(ctx, req.Subject(), get)
	found.classes, found.former = classNames(found.outcome)
	return found
}

func (r *Reviewer) review(req *Request) *podReview {
	found := &podReview{request: req, options: &r.options}
	found.readBinary()
	return found
}

// Update judges what changes of a Pod: its binary value, and that its last
// scheduling gate goes. Nothing else is judged again.
func (r *Reviewer) Update(ctx context.Context, req *Request, old *Pod) Verdict {
	verdict, notes := Verdict{Kind: NotGoverned, Reason: Unchanged}, []string(nil)
	if asksAnew(&req.Pod, old) {
		verdict = r.asksAnew(ctx, req, old)
		notes = verdict.Warnings
	}
	if !verdict.Admits() || !lastGateGoes(&req.Pod, old) {
		return verdict
	}
	gate := *req
	gate.Pod.Metadata = old.Metadata // owners do not go in the same step as the gate
	gate.ready = &ready{notes}
	weighted := verdict.Facts.Weighted
	verdict = r.Pod(ctx, &gate)
	if verdict.Admits() {
		verdict.Facts.Weighted = weighted
	}
	return verdict
}

// asksAnew judges another binary value. It binds no Pod that exists: its terms are
// what the Pod was created with.
func (r *Reviewer) asksAnew(ctx context.Context, req *Request, old *Pod) Verdict {
	changed := *req
	changed.asksAnew = true
	changed.Pod.Metadata = old.Metadata // whose Pod it is was told at its creation
	changed.Pod.Metadata.Annotations = req.Pod.Metadata.Annotations
	found := r.find(ctx, &changed, r.begin(req.Namespace))
	if len(found.invalid) > 0 {
		return found.binaryMalformed()
	}
	v := found.announce(found.verdict(Allowed, BinaryChanged))
	v.Warnings = append(v.Warnings, clip(fmt.Sprintf("%s: %s counts from the next Pod on; this one keeps the terms that it was created with", found.title(), binaryField())))
	return v
}

func asksAnew(pod, old *Pod) bool {
	value, found := pod.Metadata.Annotations[binaryaffinity.Annotation]
	before, had := old.Metadata.Annotations[binaryaffinity.Annotation]
	return found != had || value != before
}

// lastGateGoes says whether the update makes a Pod ready to be scheduled that was
// not: from then on its constraints are final.
func lastGateGoes(pod, old *Pod) bool {
	return len(old.Spec.SchedulingGates) > 0 && len(pod.Spec.SchedulingGates) == 0
}
