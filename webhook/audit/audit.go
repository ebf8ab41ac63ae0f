package audit

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Audit judges page after page, and at the end what rests on all of them. It is used by
// one goroutine.
type Audit struct {
	decision *Evaluator
	state    *state.State
	summary  Summary
	groups   map[key]*Release
	said     map[string]Finding // one of each message: Pods of one template are told the same
	// Adopting lists the releases of a namespace that is not governed yet, too.
	Adopting   bool
	later      []Pod          // that require something of their neighbours
	down       map[owner]bool // whose Pods are listed as refused
	mended     map[owner]bool // those of them that would make others by now
	notes      []string
	most, held int            // the weight of what may be judged, 0 for any, and of what was
	exempt     map[string]int // Pods, by the exemption that lets them through
}

type key struct{ namespace, release, class string }

// New makes an Audit of a State that keeps nodes whole, and what is placed as far as it
// bears tags.
func New(decision *Evaluator, s *state.State) *Audit {
	return &Audit{decision: decision, state: s, groups: map[key]*Release{}, said: map[string]Finding{}, down: map[owner]bool{}, mended: map[owner]bool{}, exempt: map[string]int{}}
}

// Note adds what the reader should know.
func (a *Audit) Note(note string) { a.notes = append(a.notes, note) }

const workers = 16 // Pods judged at once; most of the time is spent waiting for owners

// page judges a page of Pods of any namespaces, and puts off those whose neighbours may be
// on a page to come.
func (a *Audit) page(ctx context.Context, page []Pod) error {
	now := make([]Pod, 0, len(page))
	for i := range page {
		if err := meet(a.state, &page[i]); err != nil {
			return err
		}
		if page[i].ending(a.decision.options.Now) {
			continue // what takes its place is judged by itself
		}
		if page[i].requires() {
			a.later = append(a.later, page[i])
			continue
		}
		now = append(now, page[i])
	}
	return a.judge(ctx, now)
}

func (a *Audit) judge(ctx context.Context, page []Pod) error {
	verdicts := make([]review.Verdict, len(page))
	workqueue.ParallelizeUntil(ctx, workers, len(page), func(i int) { verdicts[i] = a.verdict(ctx, &page[i]) })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i := range page {
		a.fold(&page[i], &verdicts[i])
	}
	return nil
}

// verdict is that on one Pod. A namespace of the platform's own has no webhook.
func (a *Audit) verdict(ctx context.Context, pod *Pod) review.Verdict {
	if a.decision.Never(pod.Namespace) {
		return review.Verdict{Kind: review.NotGoverned, Reason: review.NoRelease}
	}
	if pod.unread != nil {
		return review.Verdict{Kind: review.Unknown, Reason: Unread, Message: pod.unread.Error()}
	}
	completed, err := Completed(pod.Pod)
	if err != nil {
		return review.Verdict{Kind: review.Unknown, Reason: review.BinaryLost, Message: err.Error()}
	}
	return a.decision.Verdict(ctx, &review.Request{Namespace: pod.Namespace, Pod: completed, Creator: pod.creator()})
}

func (a *Audit) fold(pod *Pod, v *review.Verdict) {
	outside := outside(a.state, pod.Namespace, v)(pod.Node)
	a.summary.Pods++
	a.summary.Count(v.Kind)
	if outside {
		a.summary.Outside++
	}
	if v.Reason == review.Exempt {
		a.exempt[v.Facts.Exempt]++
	}
	group := a.group(pod.Namespace, v)
	group.Pods++
	if !wrong(v) && !outside {
		return
	}
	var of owner
	if top := v.Facts.Top; top != nil && !v.Admits() {
		of = owner{top.Object.GroupKind, top.Object.Namespace, top.Object.Name}
		a.down[of] = true
	}
	f, known := a.said[v.Message]
	if !known {
		f = Finding{Message: v.Message, Violations: ViolationsOf(nil, v)}
		a.said[v.Message] = f
	}
	f.Pod, f.Node, f.Outside = pod.Metadata.Name, pod.Node, outside
	f.of, f.Controller = of, controller(controls(&review.Request{Pod: pod.Pod}))
	f.Verdict, f.Reason, f.Code = v.Kind, v.Reason, v.Code
	group.Findings = append(group.Findings, f)
}

func (a *Audit) group(namespace string, v *review.Verdict) *Release {
	k := key{namespace, ReleaseOf(v), v.Facts.Class()}
	if a.groups[k] == nil {
		labels, _ := a.state.Policy().Namespace(namespace)
		a.groups[k] = &Release{Namespace: namespace, Release: k.release, Class: k.class, Mode: labels.Mode}
	}
	return a.groups[k]
}

// outside says whether a Pod of the verdict stands on a node outside its class, or, without
// one, outside every class that its tenant allows.
func outside(s *state.State, namespace string, v *review.Verdict) func(node string) bool {
	if (v.Reason == Unread || v.Reason == review.BinaryLost || v.Reason == CreatorUnknown) && unreadTenants(s, namespace) == nil {
		v = &review.Verdict{Facts: v.Facts} // where it may be is known all the same
	}
	beyond := v.Outside(s.Policy(), namespace)
	return func(on string) bool {
		node, _ := state.Object[*corev1.Node](s, state.Node, types.NamespacedName{Name: on})
		return beyond(node)
	}
}
