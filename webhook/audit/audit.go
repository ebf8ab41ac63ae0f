package audit

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Audit turns a Scan into a Report, which lists the problems by release. It is not safe for concurrent
// use.
type Audit struct {
	// Adopting and RequireClassNodes set the fields of the Scanner.
	Adopting, RequireClassNodes bool

	evaluator *Evaluator
	state     *state.State
	summary   Summary
	groups    map[groupKey]*Release
	notes     []string
	exempt    map[string]int // number of admitted Pods per exemption
}

// groupKey identifies an entry of a Report.
type groupKey struct{ namespace, release, class, source string }

func groupOf(namespace string, v *review.Verdict) groupKey {
	return groupKey{namespace, ReleaseOf(v), v.Facts.Class(), SourceOf(v)}
}

// New returns an Audit. The State must keep complete Node objects.
func New(evaluator *Evaluator, s *state.State) *Audit {
	return &Audit{evaluator: evaluator, state: s, groups: map[groupKey]*Release{}, exempt: map[string]int{}}
}

// Note adds a note to the report.
func (a *Audit) Note(note string) { a.notes = append(a.notes, note) }

// Run audits the Pods, built-in workloads and operator resources in a namespace, or in all
// namespaces if it is empty. It calls progress with the number of Pods when they are evaluated.
func (a *Audit) Run(ctx context.Context, config *rest.Config, operatorResources []feed.Resource, namespace string, progress func(pods int)) (*Report, error) {
	return a.RunOn(ctx, ClusterObjects{Config: config, Custom: operatorResources}, namespace, progress)
}

// RunOn is like Run for any source of objects, such as a snapshot.
func (a *Audit) RunOn(ctx context.Context, objects Objects, namespace string, progress func(pods int)) (*Report, error) {
	if a.evaluator.options.Objects == nil {
		a.evaluator = new(*a.evaluator)
		a.evaluator.options.Objects = objects
	}
	scanner := NewScanner(a.state, a.evaluator.Kinds)
	if err := scanner.Load(ctx, objects, nil, namespace); err != nil {
		return nil, err
	}
	defer func() { progress(a.summary.Pods) }()
	return a.Report(ctx, scanner, namespace)
}

// Report scans the objects that a Scanner holds of a namespace, or of all namespaces if it is empty.
func (a *Audit) Report(ctx context.Context, scanner *Scanner, namespace string) (*Report, error) {
	found, err := a.scan(ctx, scanner, namespace)
	if err != nil {
		return nil, err
	}
	return a.reportOn(found, scanner.Releases(), namespace), nil
}

// scan scans the objects and releases of the namespaces. A single "" selects all namespaces.
func (a *Audit) scan(ctx context.Context, scanner *Scanner, namespaces ...string) (*Scan, error) {
	scanner.Adopting, scanner.RequireClassNodes = a.Adopting, a.RequireClassNodes
	scanner.listed = nil
	for _, namespace := range namespaces {
		scanner.ListedIn(namespace)
	}
	scanner.only = slices.Sorted(slices.Values(scanner.listed))
	return scanner.Scan(ctx, a.evaluator)
}

// reportOn turns the scan of a namespace, or of all namespaces, into a Report.
func (a *Audit) reportOn(found *Scan, releases []*lineage.Object, namespace string) *Report {
	refused, outdated := map[*WorkloadRecord]bool{}, 0 // workloads that have a Pod that is not admitted
	for _, st := range found.Standings {
		if st.isPod() {
			v := a.addPod(st)
			refused[st.Workload] = refused[st.Workload] || !v.Admits()
			if v.Admits() && st.evaluation.verdict.Kind == review.Denied && st.Outdated {
				outdated++
			}
		}
	}
	for at := range found.all {
		st := &found.all[at]
		isReported := namespace == "" || st.Object.Namespace == namespace
		if isReported && !st.isPod() && a.needsEntry(st, refused[st.Workload]) {
			a.addWorkload(st)
		}
	}
	for _, u := range found.unread {
		a.NoteUnread(u.namespace, u.err.Error())
	}
	a.addReleases(releases, namespace)
	if outdated > 0 {
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", outdated))
	}
	return a.buildReport(found, namespace)
}

// addPod counts a Pod in the summary, adds a Finding if it has a problem, and returns its verdict.
func (a *Audit) addPod(st *Standing) *review.Verdict {
	request, v := st.Review()
	outside := st.Outside
	switch {
	case a.evaluator.Never(st.Object.Namespace):
		v, outside = &review.Verdict{Kind: review.NotGoverned, Reason: review.NoRelease}, false
	case st.Outdated && st.Verdict == review.Allowed && v.Kind == review.Denied:
		v = &review.Verdict{Kind: st.Verdict, Reason: st.Reason, Facts: v.Facts}
	}
	a.summary.Pods++
	a.summary.Count(v.Kind)
	if outside {
		a.summary.Outside++
	}
	if v.Reason == review.Exempt {
		a.exempt[v.Facts.Exempt]++
	}
	group := a.groupFor(groupOf(st.Object.Namespace, v))
	if group.Pods++; hasProblem(v) || outside {
		group.Findings = append(group.Findings, Finding{
			Pod: st.Object.Name, Controller: formatKind(podrequest.ControllerKind(request)), Node: st.Node, Verdict: v.Kind, Reason: v.Reason, Code: v.Code,
			Outside: outside, Message: v.Message, Violations: ViolationsOf(nil, v), Outdated: st.Outdated, Stranded: st.Stranded,
			Workload: st.Workload.Object, Advice: a.adviceOn(st, v),
		})
	}
	return v
}

// needsEntry reports whether a template is not admitted, and neither its Pods nor its controller show
// that. A denied Pod is never stored, so only its template shows the problem.
func (a *Audit) needsEntry(st *Standing, podsRefused bool) bool {
	t, v, worst := st.subject.templates, &st.evaluation.verdict, st.Workload.Worst
	switch kind := t.Owner.Object.GroupKind; {
	case v.Admits() || a.evaluator.Never(st.Object.Namespace):
		return false
	case kind == replicaSetKind && t.controlled:
		return worst == nil || worst == st || worst.isPod() || worst.Missing == 0 || worst.evaluation.verdict.Admits()
	case t.status.Missing > 0:
		return true
	case v.Kind == review.Unknown && v.Reason != review.RuntimeClassUnread && workload.Path(kind) != "" && kind.Kind != "CronJob":
		return false // it has all its Pods, and their verdicts are unknown for the same reason
	}
	return !t.status.Finished && !podsRefused
}

func (a *Audit) addWorkload(st *Standing) {
	v := &st.evaluation.verdict
	if !st.Idle || a.evaluator.options.Mode != "" { // an idle workload is only a warning, unless a change would deny it
		a.summary.Missing += max(1, st.Missing)
	}
	group := a.groupFor(groupOf(st.Object.Namespace, v))
	group.Workloads = append(group.Workloads, Workload{
		Kind: st.Object.Kind, Name: st.Object.Name, Missing: st.Missing, Idle: st.Idle, Verdict: v.Kind, Reason: v.Reason, Code: v.Code,
		Message: v.Message, Violations: append([]affinityclass.Violation{}, v.Violations...), Advice: a.adviceOn(st, v),
	})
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
