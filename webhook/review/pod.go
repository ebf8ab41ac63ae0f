package review

import (
	"context"
	"sync"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Reviewer judges requests. It is safe for concurrent use.
type Reviewer struct {
	begin     Begin
	policies  Policies
	options   Options
	previews  chan struct{} // a place for each that is being made
	previewed sync.Map      // the tenants that have one of these places
}

// Options of a Reviewer. A source that is not given is Unread.
type Options struct {
	// Class, when set, governs every Pod, whatever releases it has.
	Class string
	// OwnerKindsRole names the ClusterRole that a message asks to extend when an
	// owner's kind is forbidden to us.
	OwnerKindsRole string
	// Referrers is asked when an AffinityClass is to be deleted.
	Referrers Referrers
	// Subtenants is asked when a Tenant is to be deleted.
	Subtenants Subtenants
	// Releases is asked whom a narrowed Tenant hits.
	Releases Releases
	// Deployers is asked when a Pod's owner is unreadable or missing. Without it, deny mode
	// rejects every such Pod.
	Deployers Deployers
	// ExternalApplicationLabels is set when another webhook derives the application labels of
	// Pods. Exemptions then match those labels as the Pod has them.
	ExternalApplicationLabels bool
	// Nodes are those that are known, for whoever writes a class that none belongs to.
	Nodes func() []*corev1.Node
	policy.Binary
	// State is asked of a Pod that requires something of its neighbours, and for
	// previews; NotAsked where that is not the question.
	State State
	// Deliveries is how classes reach charts, where a release does not say it.
	Deliveries delivery.Config
	// Values is asked for what a release takes values from.
	Values ValuesSource
	// Scheduler is how kube-scheduler is configured, for previews; nil for one without a
	// configuration.
	Scheduler *placement.Scheduler
}

// New makes a Reviewer over these sources.
func New(begin Begin, policies Policies, options Options) *Reviewer {
	options.complete()
	return &Reviewer{begin: begin, policies: policies, options: options, previews: make(chan struct{}, previewsAtWork)}
}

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
