package scan

import (
	"context"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the Report that "affinityctl audit" prints, and from which the server writes its PolicyReports.
// It takes two steps:
//
//  1. Report runs the scan. Its result has an Item with a verdict for each Pod and for each Pod template.
//  2. collectReport counts those Items, and lists the ones that have a problem under their release.
//
// A Pod with a problem is listed as a Finding, and a template with a problem as a Workload. audit_report.go
// defines those types.

// Audit turns a Scan into a Report, which lists the problems by release. It is not safe for concurrent
// use.
type Audit struct {
	// Adopting and RequireClassNodes are copied to the Scanner's fields of the same names.
	Adopting, RequireClassNodes bool
	// Inject, if set, assumes that injection is on or off in the audited namespaces. It changes their labels in the State.
	Inject *bool

	evaluator  *evaluate.Evaluator
	state      *state.State
	summary    Summary
	groups     map[diagnose.Group]*Release // one for each combination of namespace, release and class
	notes      []string
	otherNotes []string       // see Report.OtherNotes
	exempt     map[string]int // number of admitted Pods per exemption
}

// NewAudit returns an Audit. The State must keep complete Node objects.
func NewAudit(evaluator *evaluate.Evaluator, s *state.State) *Audit {
	return &Audit{evaluator: evaluator, state: s, groups: map[diagnose.Group]*Release{}, exempt: map[string]int{}}
}

// Note adds a note to the report.
func (a *Audit) Note(note string) {
	a.notes = append(a.notes, note)
	a.otherNotes = append(a.otherNotes, note)
}

// Report scans the objects that a Scanner holds of a namespace, or of all namespaces if it is empty.
func (a *Audit) Report(ctx context.Context, scanner *Scanner, namespace string) (*Report, error) {
	found, err := a.configureAndScan(ctx, scanner, namespace)
	if err != nil {
		return nil, err
	}

	report := a.collectReport(found, found.advice.Entries, scanner.Releases(), namespace)

	// The server only turns the report into PolicyReports, which do not use the record of each workload.
	if !found.admitted.Cluster.InServer {
		report.Workloads = newScan(found).Workloads
	}
	return report, nil
}

// configureAndScan gives the scanner the settings of the Audit, limits it to the namespaces, and runs the scan.
// A single "" selects all namespaces. The limits from earlier calls of ListedIn and Only are discarded.
func (a *Audit) configureAndScan(ctx context.Context, scanner *Scanner, namespaces ...string) (*stageResults, error) {
	scanner.Adopting = a.Adopting
	scanner.RequireClassNodes = a.RequireClassNodes
	scanner.podNamespaces = nil
	for _, namespace := range namespaces {
		scanner.ListedIn(namespace) // appends to podNamespaces, unless it is ""
	}
	scanner.releaseNamespaces = slices.Sorted(slices.Values(scanner.podNamespaces))

	scenario := scanner.scenario(a.evaluator)
	if a.Inject != nil {
		changed, err := inventory.AssumeInjection(a.state, scenario.Namespaces, *a.Inject)
		if err != nil {
			return nil, err
		}
		scenario.Injection = changed
	}
	return scanner.run(ctx, a.evaluator, scanner.inventory, scenario)
}

// collectReport turns the scan of a namespace, or of all namespaces, into a Report. It accumulates the counts and
// groups in the Audit, so each report needs a new Audit.
func (a *Audit) collectReport(found *stageResults, findings []*advise.Entry, releases []*lineage.Object, namespace string) *Report {
	reportsAllNamespaces := namespace == ""
	isReported := func(name string) bool { return reportsAllNamespaces || name == namespace }

	// 1. Add the Pods. Count as outdated those that would be denied as they are, but that addPod reports as admitted
	// because their replacements are.
	hasDeniedPod := map[*admit.Workload]bool{}
	outdated := 0
	for _, it := range found.admitted.Items {
		if !it.IsPod() || !isReported(it.Object.Namespace) {
			continue
		}

		reported := a.addPod(found, it)
		if !reported.Admits() {
			hasDeniedPod[it.Workload] = true
		} else if it.Review.Verdict.Kind == review.Denied && it.Outdated {
			outdated++
		}
	}

	// 2. Add the templates that are not admitted, unless the report already shows their problem.
	for _, it := range found.admitted.Items {
		if !it.IsPod() && isReported(it.Object.Namespace) && a.shouldListTemplate(found, it, hasDeniedPod[it.Workload]) {
			a.addTemplate(found, it)
		}
	}

	// 3. Add the notes, and the releases that name a class but have not received it.
	for _, u := range found.unread() {
		affectsAllNamespaces := u.Namespace == ""
		if affectsAllNamespaces || isReported(u.Namespace) {
			a.NoteUnread(u.Namespace, u.Err.Error())
		}
	}
	a.addPolicyNotes(namespace)
	a.addUnderivedReleases(found.admitted.Cluster, releases)
	if outdated > 0 {
		a.Note(fmt.Sprintf("%d Pods were created from an older template; their replacements will satisfy their class", outdated))
	}

	// 4. Add the problems that no verdict shows, such as an admitted Pod that stays Pending.
	a.addProblems(findings, found.advice)
	return a.buildReport(namespace)
}

// addPod counts a Pod in the summary, adds a Finding if it has a problem, and returns the verdict that it reports.
func (a *Audit) addPod(found *stageResults, it *admit.Item) *review.Verdict {
	// An Item has two results:
	//
	//   - it.Review.Verdict is what the webhook would answer for this Pod, even in a namespace that is not governed.
	//   - it.Verdict and it.Reason are the practical effect. In a namespace that is not governed, that is usually
	//     NotGoverned. For an Outdated Pod, which violates its class although its replacement would not, they describe
	//     the replacement.
	//
	// An audit shows what governing the namespace would do, so it reports the first result, with two exceptions.
	v := it.Review.Verdict
	outside := it.Outside
	isExcludedNamespace := a.evaluator.IsExcluded(it.Object.Namespace)
	replacementIsAdmitted := it.Outdated && it.Verdict == review.Allowed
	switch {
	case isExcludedNamespace: // no label can make it governed
		v = &review.Verdict{Kind: review.NotGoverned, Reason: review.NoRelease}
		outside = false
	case v.Kind == review.Denied && replacementIsAdmitted: // for example, its template was fixed after it was created
		v = &review.Verdict{Kind: it.Verdict, Reason: it.Reason, Facts: v.Facts}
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
		Advice:     found.advice.OnAuditEntry(it, v),
	}
	if kind := podrequest.ControllerKind(it.Request); kind != nil {
		finding.Controller = kind.String()
	}
	group.Findings = append(group.Findings, finding)
	return v
}

// shouldListTemplate reports whether a template is not admitted, and nothing else in the report shows that. The API
// server never stores a Pod that was denied, so the template is often the only sign of the problem.
// hasDeniedPod is true if the report lists an existing Pod of the same workload as not admitted.
func (a *Audit) shouldListTemplate(found *stageResults, it *admit.Item, hasDeniedPod bool) bool {
	v := it.Review.Verdict
	isExcludedNamespace := a.evaluator.IsExcluded(it.Object.Namespace)
	if v.Admits() || isExcludedNamespace {
		return false
	}

	t := it.TemplateOf
	kind := t.Owner.GroupKind

	// A Deployment and its ReplicaSet lack the same Pods, so leave the ReplicaSet out if the Deployment is listed for
	// them. The two belong to one workload. If the Item with that workload's worst result is a template other than
	// this one, it is taken to be the Deployment's.
	if kind == inventory.ReplicaSet && t.Controlled {
		worst := found.diagnosis.Summaries[it.Workload].Worst
		worstIsDeployment := worst != nil && worst != it && !worst.IsPod()
		deploymentIsListed := worstIsDeployment && worst.Missing() > 0 && !worst.Review.Verdict.Admits()
		return !deploymentIsListed
	}

	// Only the template can account for Pods that do not exist.
	if t.Status.Missing > 0 {
		return true
	}

	// No Pod is missing, so a built-in workload has all its Pods. The exception is a CronJob, which has none between
	// runs.
	isBuiltIn := workload.Path(kind) != ""
	hasAllPods := isBuiltIn && kind.Kind != "CronJob"

	// A read that fails for the template, such as that of an owner, fails for its Pods too, and they are listed
	// already. An unread RuntimeClass differs: existing Pods already have its constraints, so their verdicts are known.
	podsAreUnknownToo := v.Kind == review.Unknown && v.Reason != review.RuntimeClassUnread
	if hasAllPods && podsAreUnknownToo {
		return false
	}

	// A finished Job creates no more Pods, so its template no longer matters.
	if t.Status.Finished {
		return false
	}
	return !hasDeniedPod
}

// addTemplate lists a template that is not admitted, and counts the Pods that its workload lacks.
func (a *Audit) addTemplate(found *stageResults, it *admit.Item) {
	// A workload that lacks no Pod now counts as lacking one, which is its next Pod. A suspended or scaled-down
	// workload counts only if the audit assumes a mode, as it does to predict what enforcing that mode would deny.
	assumesMode := a.evaluator.Options.Mode != ""
	if !it.IsIdle() || assumesMode {
		a.summary.Missing += max(1, it.Missing())
	}

	v := it.Review.Verdict
	group := a.groupFor(diagnose.GroupOf(it.Object.Namespace, v))
	group.Workloads = append(group.Workloads, Workload{
		Kind:       it.Object.Kind,
		Name:       it.Object.Name,
		Missing:    it.Missing(),
		Idle:       it.IsIdle(),
		Verdict:    v.Kind,
		Reason:     v.Reason,
		Code:       v.Code,
		Message:    v.Message,
		Violations: ViolationsOf(nil, v),
		Advice:     found.advice.OnAuditEntry(it, v),
	})
}

// groupFor returns the part of the report that lists the problems of a group. It creates that part on first use.
func (a *Audit) groupFor(k diagnose.Group) *Release {
	if a.groups[k] == nil {
		settings, _ := a.state.Policy().Namespace(k.Namespace)
		a.groups[k] = &Release{Namespace: k.Namespace, Release: k.Release, Class: k.Class, ClassSource: k.Source, Mode: settings.Mode}
	}
	return a.groups[k]
}
