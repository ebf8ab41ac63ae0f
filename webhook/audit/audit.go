package audit

import (
	"context"
	"errors"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Audit evaluates existing Pods and workloads and collects the problems into a Report. It reads Pods
// one page at a time. It is not safe for concurrent use.
type Audit struct {
	evaluator         *Evaluator
	state             *state.State
	summary           Summary
	groups            map[groupKey]*Release
	findingsByMessage map[string]Finding // shares one Finding among the Pods that get the same message
	// Adopting also reports releases in namespaces that are not governed yet.
	Adopting bool
	// RequireClassNodes reports NoNodeInClass for every Pod and workload whose class has no usable node.
	RequireClassNodes   bool
	deferred            []Pod             // Pods with required binary affinity, evaluated after all pages
	deniedOwners        map[ownerKey]bool // top-level owners of Pods that were not admitted
	templates           templateVerdicts
	rolling             bool // some Deployment has Pods of an older template
	diagnosis           *Diagnosis
	notes               []string
	maxBytes, usedBytes int            // memory limit (0 for none) and use, as estimated by estimateSize
	exempt              map[string]int // number of admitted Pods per exemption
}

// groupKey identifies an entry of a Report.
type groupKey struct{ namespace, release, class, source string }

func groupOf(namespace string, v *review.Verdict) groupKey {
	return groupKey{namespace, ReleaseOf(v), v.Facts.Class(), SourceOf(v)}
}

// New returns an Audit. The State must keep complete Node objects and the Pods that have binary
// affinity tags.
func New(evaluator *Evaluator, s *state.State) *Audit {
	return &Audit{evaluator: evaluator, state: s, groups: map[groupKey]*Release{}, findingsByMessage: map[string]Finding{}, deniedOwners: map[ownerKey]bool{}, diagnosis: evaluator.NewDiagnosis(), exempt: map[string]int{}}
}

// Note adds a note to the report.
func (a *Audit) Note(note string) { a.notes = append(a.notes, note) }

const workers = 16 // concurrent evaluations; most of the time is spent waiting for owner reads

// evaluatePage evaluates one page of Pods. It defers Pods with required binary affinity, because
// their neighbours may be on a later page.
func (a *Audit) evaluatePage(ctx context.Context, page []Pod) error {
	now := make([]Pod, 0, len(page))
	for i := range page {
		if err := recordTaggedPod(a.state, &page[i]); err != nil {
			return err
		}
		if page[i].endsSoon(a.evaluator.options.Now) {
			continue // its replacement is evaluated separately
		}
		if page[i].requiresNeighbours() {
			a.deferred = append(a.deferred, page[i])
			continue
		}
		now = append(now, page[i])
	}
	return a.evaluatePods(ctx, now)
}

func (a *Audit) evaluatePods(ctx context.Context, page []Pod) error {
	verdicts := make([]review.Verdict, len(page))
	workqueue.ParallelizeUntil(ctx, workers, len(page), func(i int) { verdicts[i] = a.evaluatePod(ctx, &page[i]) })
	if ctx.Err() != nil {
		return ctx.Err()
	}
	for i := range page {
		a.recordVerdict(ctx, &page[i], &verdicts[i])
	}
	return nil
}

// evaluatePod returns the verdict for one Pod. Namespaces that cannot be governed are skipped.
func (a *Audit) evaluatePod(ctx context.Context, pod *Pod) review.Verdict {
	if a.evaluator.Never(pod.Namespace) {
		return review.Verdict{Kind: review.NotGoverned, Reason: review.NoRelease}
	}
	if pod.unread != nil {
		return review.Verdict{Kind: review.Unknown, Reason: Unread, Message: pod.unread.Error()}
	}
	request, err := pod.request()
	if err != nil {
		return review.Verdict{Kind: review.Unknown, Reason: review.BinaryLost, Message: err.Error()}
	}
	return a.evaluator.Verdict(ctx, request)
}

// recordVerdict counts a verdict in the summary and adds a Finding if the Pod has a problem.
func (a *Audit) recordVerdict(ctx context.Context, pod *Pod, v *review.Verdict) {
	stranded := a.diagnosis.AddPod(ctx, pod, v)
	outside := outsideChecker(a.state, pod.Namespace, v)(pod.Node)
	a.summary.Pods++
	a.summary.Count(v.Kind)
	if outside {
		a.summary.Outside++
	}
	if v.Reason == review.Exempt {
		a.exempt[v.Facts.Exempt]++
	}
	group := a.groupFor(groupOf(pod.Namespace, v))
	group.Pods++
	if !hasProblem(v) && !outside {
		return
	}
	var of ownerKey
	if !v.Admits() {
		of = topKey(v)
		a.deniedOwners[of] = true
	}
	f, known := a.findingsByMessage[v.Message]
	if !known {
		f = Finding{Message: v.Message, Violations: ViolationsOf(nil, v)}
		a.findingsByMessage[v.Message] = f
	}
	f.Pod, f.Node, f.Outside, f.Stranded = pod.Metadata.Name, pod.Node, outside, stranded
	f.owner, f.Controller = of, formatKind(controllerKind(&review.Request{Pod: pod.Pod}))
	f.Verdict, f.Reason, f.Code, f.Outdated = v.Kind, v.Reason, v.Code, a.evaluator.PredatesInjection(&pod.Pod, v)
	f.noNode = f.Outdated && a.evaluator.whyNoNode(a.evaluator.limitOf(pod.Namespace, v)) != ""
	group.Findings = append(group.Findings, f)
}

// groupFor returns an entry of the report, creating it if needed.
func (a *Audit) groupFor(k groupKey) *Release {
	if a.groups[k] == nil {
		settings, _ := a.state.Policy().Namespace(k.namespace)
		a.groups[k] = &Release{Namespace: k.namespace, Release: k.release, Class: k.class, ClassSource: k.source, Mode: settings.Mode}
	}
	return a.groups[k]
}

// Outside reports whether a node is outside the class or fence of a Pod with this verdict.
func (e *Evaluator) Outside(namespace, node string, v *review.Verdict) bool {
	return outsideChecker(e.state, namespace, v)(node)
}

// outsideChecker returns a function that reports whether a node is outside the verdict's class. For
// a Pod without a class, it reports whether the node is outside every class that the tenant allows.
func outsideChecker(s *state.State, namespace string, v *review.Verdict) func(node string) bool {
	if (v.Reason == Unread || v.Reason == review.BinaryLost || v.Reason == CreatorUnknown) && unreadTenants(s, namespace) == nil {
		v = &review.Verdict{Facts: v.Facts} // the allowed nodes are known even though the verdict is not
	}
	beyond := v.Outside(s.Policy(), namespace)
	return func(node string) bool { return beyond(nodeNamed(s, node)) }
}

// Unread is the verdict reason, and the PolicyReport rule, for something that could not be read.
const Unread review.Reason = "Unread"

// Run audits the Pods, built-in workloads and operator resources in a namespace, or in all
// namespaces if it is empty. After each page it calls progress with the number of Pods evaluated so
// far.
func (a *Audit) Run(ctx context.Context, config *rest.Config, operatorResources []feed.Resource, namespace string, progress func(pods int)) (*Report, error) {
	return a.RunOn(ctx, ClusterObjects{Config: config, Custom: operatorResources}, namespace, progress)
}

// RunOn is like Run for any source of objects, such as a snapshot.
func (a *Audit) RunOn(ctx context.Context, objects Objects, namespace string, progress func(pods int)) (*Report, error) {
	a.diagnosis.Adopting, a.diagnosis.requireClassNodes = a.Adopting, a.RequireClassNodes
	if a.evaluator.options.Objects == nil {
		reading := *a.evaluator
		reading.options.Objects, a.diagnosis.evaluator = objects, &reading
	}
	var page []Pod
	flush := func() error {
		defer func() { page = page[:0]; progress(a.summary.Pods) }()
		return a.evaluatePage(ctx, page)
	}
	err := objects.Pods(ctx, namespace, func(pod Pod) error {
		if err := a.reserveMemory(&pod.Pod, pod.claims); err != nil {
			return err
		}
		if page = append(page, pod); len(page) < feed.Page {
			return nil
		}
		return flush()
	})
	if err == nil {
		err = flush()
	}
	if err == nil {
		err = a.evaluateWorkloads(ctx, objects, namespace)
	}
	if err != nil {
		return nil, err
	}
	a.finish(ctx, namespace)
	return a.buildReport(namespace), nil
}

var errMemoryLimit = errors.New("the Pods exceed the server's memory limit for one audit or preview")

// reserveMemory counts a Pod against the memory limit, because parts of it may be kept until the
// audit ends.
func (a *Audit) reserveMemory(pod *review.Pod, claims []string) error {
	if a.maxBytes == 0 {
		return nil
	}
	if a.usedBytes += estimateSize(pod, claims); a.usedBytes > a.maxBytes {
		return errMemoryLimit
	}
	return nil
}
