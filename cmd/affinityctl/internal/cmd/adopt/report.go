package adopt

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file defines the report that shows what enforcing AffinityClasses in a namespace would
// change.

// Report describes what governing a namespace would change.
type Report struct {
	Mode policy.Mode `json:"mode"` // the current mode; empty if the namespace is not governed
	// Next is the next mode. It is empty if deny is reached or something must be fixed first.
	Next policy.Mode `json:"next"`
	// Awaited lists the releases that are getting their class or being upgraded. They need only time.
	Awaited []string `json:"awaited,omitempty"`
	// Exempt lists the Pods that deny mode would reject, grouped by creator, for writing exemptions.
	Exempt []ExemptionCandidate `json:"exempt,omitempty"`
	Audit  *audit.Report        `json:"audit"`
	// Conclusions says for each workload what would happen to it in deny mode.
	Conclusions []conclusion.Workload `json:"conclusions,omitempty"`
	// Ends lists the AffinityExemptions that name a service account of the namespace. They stop
	// applying to that account once the namespace is governed.
	Ends []string `json:"ends,omitempty"`
	// Injecting is true if injection is on now. InjectNext is true if the next step sets the inject label.
	Injecting  bool `json:"injecting,omitempty"`
	InjectNext bool `json:"injectNext,omitempty"`
	// BlockedBy lists the namespaces of the same command whose Pods cannot move. They were placed
	// together with this one, so it takes no step that moves Pods.
	BlockedBy []string `json:"blockedBy,omitempty"`

	changed         bool // this command has set a label
	hasInjectLabel  bool // injection is on by the label, and not only by a chart value
	injectBlocked   bool // injection was asked for, but something must be fixed first
	unlabelled      bool // only platformNamespaces.all governs the namespace, so it is not a fence yet
	allowEmptyClass bool
	force           bool
}

// nextLabels returns the labels that the next step sets on the namespace.
func (a *Report) nextLabels() map[string]*string {
	labels := map[string]*string{}
	if a.Next != "" {
		labels[policy.EnforceLabel] = new(string(a.Next))
	}
	if a.InjectNext {
		labels[policy.InjectLabel] = new("true")
	}
	return labels
}

// startsInjection reports whether the next step turns injection on.
func (a *Report) startsInjection() bool { return a.InjectNext && !a.Injecting }

// advances reports whether the next step changes how Pods are treated.
func (a *Report) advances() bool { return a.Next != "" || a.startsInjection() }

// failed reports whether something must be fixed before adoption can go on or count as finished.
func (a *Report) failed() bool {
	return !a.advances() && (a.Mode != policy.Deny || a.unlabelled || a.blocked() || a.injectBlocked)
}

func (a *Report) namespace() string { return a.Audit.Namespace }

// namespaceReport is a *Report or an *UndoReport.
type namespaceReport interface {
	Text(width int) string
	entries() []entry
	failed() bool
	matches(*cmdutil.FailOn) bool
	namespace() string
}

// List is the output for several namespaces or a selector.
type List[R namespaceReport] struct {
	Items []R `json:"items"` // sorted by namespace
}

// failedNamespaces returns the namespaces in which something must be fixed first.
func (l List[R]) failedNamespaces() (names []string) {
	for _, report := range l.Items {
		if report.failed() {
			names = append(names, report.namespace())
		}
	}
	return names
}

// UndoReport lists what --undo removes from a namespace.
type UndoReport struct {
	Namespace string `json:"namespace"`
	// Applied is true if the changes were made, and false for a plan.
	Applied bool `json:"applied"`
	// RemovesLabel is true if the namespace had the enforce label.
	RemovesLabel bool            `json:"removesLabel"`
	Releases     []UndoneRelease `json:"releases"`
	// StopsInjection is true if the inject label is removed, or set to false in a platform namespace.
	StopsInjection bool `json:"stopsInjection,omitempty"`
	// Annotations are those that are removed from the Namespace, with their values.
	Annotations map[string]string `json:"annotations,omitempty"`
	// Remaining lists the changes that remove the class from workloads. They are left to the user.
	Remaining []review.Fix `json:"remaining,omitempty"`
	// Blocking is set if injection stays on, because deny mode would reject Pods without it.
	Blocking *audit.Report `json:"blocking,omitempty"`
	// Stranded is set if nothing is undone, because recreated Pods would then be denied, stay Pending or preempt
	// others, or because that could not be determined.
	Stranded *audit.ImpactReport `json:"stranded,omitempty"`

	injectionOnly bool
}

func (r *UndoReport) failed() bool { return r.Blocking != nil || r.Stranded != nil }

func (r *UndoReport) namespace() string { return r.Namespace }

// UndoneRelease is a HelmRelease that has derived fields.
type UndoneRelease struct {
	Name string `json:"name"`
	// Fields describes each label, annotation and spec field that changes.
	Fields []string `json:"fields"`
	// Upgrades is true if the spec changes, which makes Flux upgrade the release.
	Upgrades bool `json:"upgrades"`
}

// hasDenials reports whether anything is denied or could not be evaluated.
func hasDenials(s *audit.Summary) bool { return s.Denied+s.Unknown+s.Missing > 0 || s.Unread() }

// blocked reports whether deny mode might reject something, now or while releases are upgraded, or
// whether a class keeps a Pod from running.
func (a *Report) blocked() bool {
	s := &a.Audit.Summary
	return len(a.Awaited) > 0 || hasDenials(s) || a.Mode != "" && s.Underived > 0 || a.mayStrandPods() ||
		s.Problems[audit.ClassChangeStuck] > 0 || a.awaitsOtherNamespace() || a.hasDeniedWorkload()
}

// hasDeniedWorkload reports whether the scan concludes that a workload is denied. An Event can show that although
// every verdict admits it.
func (a *Report) hasDeniedWorkload() bool {
	return slices.ContainsFunc(a.Audit.Workloads, func(w *audit.WorkloadRecord) bool { return w.Conclusion.Result == audit.ResultDenied })
}

// awaitsOtherNamespace reports whether a release in another namespace is changing the class of Pods
// in this one. Awaited lists only the namespace's own releases.
func (a *Report) awaitsOtherNamespace() bool {
	return slices.ContainsFunc(a.Audit.Releases, func(r audit.Release) bool {
		return slices.ContainsFunc(r.Problems, func(p audit.Problem) bool {
			return p.Reason == audit.ClassChangeRunning && p.Objects[0].Namespace != a.Audit.Namespace
		})
	})
}

// mayStrandPods reports whether a recreated Pod might be unable to run in any mode.
func (a *Report) mayStrandPods() bool {
	return a.Audit.Summary.Unread() || a.hasProblem(a.stopsPods) || a.hasRiskyRestart()
}

// stopsPods reports whether a finding keeps new Pods from running in any mode.
func (a *Report) stopsPods(c audit.Conclusion) bool {
	if c.Reason == audit.NoNodeInClass {
		return !a.allowEmptyClass
	}
	return c.Result == audit.ResultPending || c.Reason == audit.RejectedByAdmission
}

// hasRiskyRestart reports whether a restart is not known to be safe, for a reason that --force overrides.
func (a *Report) hasRiskyRestart() bool {
	return !a.force && a.hasProblem(isRisk)
}

// isRisk reports whether a finding leaves open if a restart works.
func isRisk(c audit.Conclusion) bool {
	return c.Result == audit.ResultMayStayPending || c.Result == audit.ResultPreempts || c.Result == audit.ResultUnknown
}

// hasProblem reports whether matches accepts one of the findings that have the severity of a problem.
func (a *Report) hasProblem(matches func(audit.Conclusion) bool) bool {
	for i := range a.Audit.Releases {
		for _, p := range a.Audit.Releases[i].Problems {
			if c := p.Conclusion(); conclusion.Fails(c) && matches(c) {
				return true
			}
		}
	}
	return false
}

// mayBlockRecovery reports whether deny mode could keep the server from recovering after an outage, unless
// --force accepts that.
func (a *Report) mayBlockRecovery() bool {
	return !a.force && a.Audit.Summary.Problems[audit.BlocksRecovery] > 0
}

func (a *Report) hasEmptyClass() bool {
	return !a.allowEmptyClass && a.Audit.Summary.Problems[audit.NoNodeInClass] > 0
}

// releasesWithLostClass returns the releases whose class is missing or not allowed.
func (a *Report) releasesWithLostClass() (names []string) {
	for i := range a.Audit.Releases {
		if r := &a.Audit.Releases[i]; r.Lost {
			names = append(names, r.Release)
		}
	}
	return names
}

// ExemptionCandidate is a group of denied Pods that have the same creator.
type ExemptionCandidate struct {
	// Controller is the kind.group of their controller, or empty if they have none.
	Controller string `json:"controller"`
	// Creator is the account that creates them, or empty if the kind does not determine it.
	Creator string   `json:"creator"`
	Pods    []string `json:"pods"`
	// Fixes has an exemption for each workload of the Pods.
	Fixes []review.Fix `json:"fixes,omitempty"`
}

// exemptionCandidates groups the denied Pods by controller kind.
func exemptionCandidates(report *audit.Report) (found []ExemptionCandidate) {
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			if f.Verdict != review.Denied {
				continue
			}
			at := slices.IndexFunc(found, func(e ExemptionCandidate) bool { return e.Controller == f.Controller })
			if at < 0 {
				at, found = len(found), append(found, ExemptionCandidate{Controller: f.Controller})
				if accounts := review.Creators(schema.ParseGroupKind(f.Controller)); len(accounts) > 0 {
					found[at].Creator = accounts[0]
				}
			}
			found[at].Pods = append(found[at].Pods, f.Pod)
			if len(f.Fixes) == 0 {
				continue
			}
			last := f.Fixes[len(f.Fixes)-1] // during an adoption, the exemption for the Pod's workload
			if last.Kind == fix.Exempt && !slices.Contains(found[at].Fixes, last) {
				found[at].Fixes = append(found[at].Fixes, last)
			}
		}
	}
	return found
}
