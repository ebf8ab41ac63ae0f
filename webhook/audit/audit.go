package audit

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Audit turns a Scan into a Report, which lists the problems by release. It is not safe for concurrent
// use.
type Audit struct {
	// Adopting and RequireClassNodes set the fields of the Scanner.
	Adopting, RequireClassNodes bool
	// Inject, if set, assumes that injection is on or off in the audited namespaces. It changes their labels in the State.
	Inject *bool

	evaluator *Evaluator
	state     *state.State
	summary   Summary
	groups    map[diagnose.Group]*Release
	notes     []string
	exempt    map[string]int // number of admitted Pods per exemption
}

// New returns an Audit. The State must keep complete Node objects.
func New(evaluator *Evaluator, s *state.State) *Audit {
	return &Audit{evaluator: evaluator, state: s, groups: map[diagnose.Group]*Release{}, exempt: map[string]int{}}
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
	// Read claims and volumes from the same source. Copy the Evaluator, because it belongs to the caller.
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

	report := a.reportOn(found, found.advice.Findings, scanner.Releases(), namespace)
	if !found.admitted.Cluster.InServer { // PolicyReports list only findings
		report.Workloads = newScan(found).Workloads
	}
	return report, nil
}

// scan scans the objects and releases of the namespaces. A single "" selects all namespaces. It overwrites the
// scanner's limits from ListedIn and Only, and its fields Adopting and RequireClassNodes.
func (a *Audit) scan(ctx context.Context, scanner *Scanner, namespaces ...string) (*stages, error) {
	scanner.Adopting = a.Adopting
	scanner.RequireClassNodes = a.RequireClassNodes
	scanner.listed = nil
	for _, namespace := range namespaces {
		scanner.ListedIn(namespace)
	}
	scanner.only = slices.Sorted(slices.Values(scanner.listed))

	scenario := scanner.scenario(a.evaluator)
	if a.Inject != nil {
		if err := scenario.AssumeInjection(a.state, *a.Inject); err != nil {
			return nil, err
		}
	}
	return scanner.run(ctx, a.evaluator, scanner.inventory, scenario)
}

// reportOn turns the scan of a namespace, or of all namespaces, into a Report. It accumulates the counts and
// entries in a, so each report needs a new Audit.
func (a *Audit) reportOn(found *stages, findings []*advise.Finding, releases []*lineage.Object, namespace string) *Report {
	isReported := func(name string) bool { return namespace == "" || name == namespace }

	// 1. The Pods.
	hasDeniedPod := map[*admit.Workload]bool{}
	outdated := 0
	for _, it := range found.admitted.Items {
		if !it.IsPod() || !isReported(it.Object.Namespace) {
			continue
		}

		v := a.addPod(found, it)
		if !v.Admits() {
			hasDeniedPod[it.Workload] = true
		} else if it.Review.Verdict.Kind == review.Denied && it.Outdated {
			outdated++
		}
	}

	// 2. The templates whose denial no Pod shows.
	for _, it := range found.admitted.Items {
		if !it.IsPod() && isReported(it.Object.Namespace) && a.needsEntry(found, it, hasDeniedPod[it.Workload]) {
			a.addWorkload(found, it)
		}
	}

	// 3. The releases and the notes.
	for _, u := range found.unread() {
		if u.Namespace == "" || isReported(u.Namespace) {
			a.NoteUnread(u.Namespace, u.Err.Error())
		}
	}
	a.addPolicyNotes(namespace)
	a.addUnderivedReleases(found.admitted.Cluster, releases)
	if outdated > 0 {
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", outdated))
	}

	// 4. The findings of the scan.
	a.addProblems(findings)
	return a.buildReport(namespace)
}

// addPod counts a Pod in the summary, adds a Finding if it has a problem, and returns the verdict that it reports.
func (a *Audit) addPod(found *stages, it *admit.Item) *review.Verdict {
	// An audit shows what governing a namespace would do, so it reports the verdict itself and not its Effect.
	v := it.Review.Verdict
	outside := it.Outside
	switch {
	case a.evaluator.Never(it.Object.Namespace): // the namespace cannot be governed
		v = &review.Verdict{Kind: review.NotGoverned, Reason: review.NoRelease}
		outside = false
	case it.Outdated && it.Kind == review.Allowed && v.Kind == review.Denied: // its replacement is admitted
		v = &review.Verdict{Kind: it.Kind, Reason: it.Reason, Facts: v.Facts}
	}

	a.summary.Pods++
	a.summary.Count(v.Kind)
	if outside {
		a.summary.Outside++
	}
	if v.Reason == review.Exempt {
		a.exempt[v.Facts.Exempt]++
	}

	group := a.groupFor(diagnose.GroupOf(it.Object.Namespace, v))
	group.Pods++
	if !hasProblem(v) && !outside {
		return v
	}

	finding := Finding{
		Pod:        it.Object.Name,
		Node:       it.Node,
		Verdict:    v.Kind,
		Reason:     v.Reason,
		Code:       v.Code,
		Outside:    outside,
		Message:    v.Message,
		Violations: ViolationsOf(nil, v),
		Outdated:   it.Outdated,
		Stranded:   found.diagnosis.IsStranded(it),
		Workload:   it.Workload.Object,
		Advice:     Advice(found.advice.OnAuditEntry(it, v)),
	}
	if kind := podrequest.ControllerKind(it.Request); kind != nil {
		finding.Controller = kind.String()
	}
	group.Findings = append(group.Findings, finding)
	return v
}

// needsEntry reports whether a template is not admitted, and neither its Pods nor its controller show
// that. A denied Pod is never stored, so only its template shows the problem.
func (a *Audit) needsEntry(found *stages, it *admit.Item, hasDeniedPod bool) bool {
	v := it.Review.Verdict
	if v.Admits() || a.evaluator.Never(it.Object.Namespace) {
		return false
	}

	t := it.Templates
	kind := t.Owner.GroupKind
	// A ReplicaSet needs no entry if its controller, such as a Deployment, already has one for the missing Pods.
	if kind == inventory.ReplicaSet && t.Controlled {
		worst := found.diagnosis.Summaries[it.Workload].Worst
		isOtherTemplate := worst != nil && worst != it && !worst.IsPod()
		controllerShowsIt := isOtherTemplate && worst.Missing() > 0 && !worst.Review.Verdict.Admits()
		return !controllerShowsIt
	}
	if t.Status.Missing > 0 {
		return true
	}

	// Nothing is missing here, so a built-in workload (one with a Path) has all its Pods. A CronJob may have none.
	// The verdicts of those Pods are unknown for the same reason as that of the template, so they show the problem.
	hasAllPods := workload.Path(kind) != "" && kind.Kind != "CronJob"
	if hasAllPods && v.Kind == review.Unknown && v.Reason != review.RuntimeClassUnread {
		return false
	}
	return !t.Status.Finished && !hasDeniedPod
}

// addWorkload adds the entry for a template that is not admitted, and counts the Pods that it lacks.
func (a *Audit) addWorkload(found *stages, it *admit.Item) {
	if !it.IsIdle() || a.evaluator.options.Mode != "" { // an idle workload is only a warning, unless a change would deny it
		a.summary.Missing += max(1, it.Missing())
	}

	v := it.Review.Verdict
	group := a.groupFor(diagnose.GroupOf(it.Object.Namespace, v))
	group.Workloads = append(group.Workloads, Workload{
		Top:        it.Workload.Object,
		Kind:       it.Object.Kind,
		Name:       it.Object.Name,
		Missing:    it.Missing(),
		Idle:       it.IsIdle(),
		Verdict:    v.Kind,
		Reason:     v.Reason,
		Code:       v.Code,
		Message:    v.Message,
		Violations: ViolationsOf(nil, v),
		Advice:     Advice(found.advice.OnAuditEntry(it, v)),
	})
}

// groupFor returns an entry of the report, creating it if needed.
func (a *Audit) groupFor(k diagnose.Group) *Release {
	if a.groups[k] == nil {
		settings, _ := a.state.Policy().Namespace(k.Namespace)
		a.groups[k] = &Release{Namespace: k.Namespace, Release: k.Release, Class: k.Class, ClassSource: k.Source, Mode: settings.Mode}
	}
	return a.groups[k]
}

// Unread is the verdict reason, and the PolicyReport rule, for something that could not be read.
const Unread review.Reason = inventory.ReasonUnread
