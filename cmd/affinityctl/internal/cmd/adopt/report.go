package adopt

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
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
	Audit  *scan.Report         `json:"audit"`
	// Conclusions says for each workload what would happen to it in deny mode.
	Conclusions []conclusion.Workload `json:"conclusions,omitempty"`
	// Ends lists the AffinityExemptions that name a service account of the namespace. They stop
	// applying to that account once the namespace is governed.
	Ends []string `json:"ends,omitempty"`
	// Injecting is true if injection is on now. InjectNext is true if the next step sets the inject label.
	Injecting  bool `json:"injecting,omitempty"`
	InjectNext bool `json:"injectNext,omitempty"`
	// BlockedBy lists the namespaces of the same command whose Pods cannot move. The scheduling
	// simulation moved the Pods of all namespaces together, so this namespace may rely on capacity that
	// those Pods would have freed. It therefore takes no step that moves Pods.
	BlockedBy []string `json:"blockedBy,omitempty"`

	changed         bool // this command has set a label
	hasReleases     bool // a step may upgrade HelmReleases
	hasInjectLabel  bool // injection is on by the label, and not only by a chart value
	injectBlocked   bool // injection was asked for, but something must be fixed first
	unlabelled      bool // the chart value platformNamespaces.all governs the namespace, which has no enforce label
	allowEmptyClass bool
	force           bool
}

// isGoverned reports whether the namespace has a mode now.
func (r *Report) isGoverned() bool { return r.Mode != "" }

// changesMode reports whether the next step sets the enforce label.
func (r *Report) changesMode() bool { return r.Next != "" }

// hasDenyLabel reports whether the namespace has reached the last step: the enforce label with the value deny.
func (r *Report) hasDenyLabel() bool { return r.Mode == policy.Deny && !r.unlabelled }

// nextLabels returns the labels that the next step sets on the namespace.
func (r *Report) nextLabels() map[string]*string {
	labels := map[string]*string{}
	if r.changesMode() {
		labels[policy.EnforceLabel] = new(string(r.Next))
	}
	if r.InjectNext {
		labels[policy.InjectLabel] = new("true")
	}
	return labels
}

// startsInjection reports whether the next step turns injection on.
func (r *Report) startsInjection() bool { return r.InjectNext && !r.Injecting }

// advances reports whether the next step changes how Pods are treated.
func (r *Report) advances() bool { return r.changesMode() || r.startsInjection() }

// failed reports whether something must be fixed before adoption can go on or count as finished.
func (r *Report) failed() bool {
	if r.advances() {
		return false
	}
	// There is no next step. That is a success only if the last one was reached and nothing is blocked.
	// A stale Pod stops no earlier step, because its replacement may need that step to get the right constraints.
	hasStalePods := r.Audit.Summary.Problems[diagnose.ReasonStaleConstraints] > 0
	return !r.hasDenyLabel() || r.blocked() || r.injectBlocked || hasStalePods
}

func (r *Report) namespace() string { return r.Audit.Namespace }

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
	// GovernedByChart is true if the chart value platformNamespaces governs the namespace even without its label. The
	// report then assumes that the namespace is excluded, or that the server is uninstalled.
	GovernedByChart bool `json:"governedByChart,omitempty"`
	// Blocking is set if injection stays on, because deny mode would reject Pods without it.
	Blocking *scan.Report `json:"blocking,omitempty"`
	// Stranded is set if nothing is undone, because recreated Pods would then be denied, stay Pending or preempt
	// others, or because that could not be determined.
	Stranded *scan.ImpactReport `json:"stranded,omitempty"`
	// LosesPods is set if nothing is undone, because these DaemonSets would lose an injected toleration at their next
	// apply, and with it their running Pods.
	LosesPods []conclusion.Workload `json:"losesPods,omitempty"`
	// Waiting is set if nothing is undone, because these restored Pods wait for the server to give them their class.
	Waiting []conclusion.Workload `json:"waiting,omitempty"`
	// LosesClass lists the workloads that get their class by injection, so that their new Pods would no longer get it.
	// They do not stop the undo.
	LosesClass []ClassLoss `json:"losesClass,omitempty"`
	// MayLackRoom lists the workloads whose new Pods may find no room. They stop the undo, unless --force is set.
	MayLackRoom []conclusion.Workload `json:"mayLackRoom,omitempty"`
	// NotRendered lists the HelmReleases that would lose delivered tolerations. They also stop the undo, unless --force is set.
	NotRendered []conclusion.Workload `json:"notRendered,omitempty"`

	injectionOnly bool
	force         bool
}

func (r *UndoReport) failed() bool { return r.isHarmful() || len(r.risks()) > 0 && !r.force }

// risks returns the findings that --force accepts.
func (r *UndoReport) risks() []conclusion.Workload {
	return slices.Concat(r.MayLackRoom, r.NotRendered)
}

// isHarmful reports whether something other than a risk stops the undo.
func (r *UndoReport) isHarmful() bool {
	return r.Blocking != nil || r.Stranded != nil || len(r.LosesPods) > 0 || len(r.Waiting) > 0
}

func (r *UndoReport) namespace() string { return r.Namespace }

// ClassLoss is a workload whose new Pods would no longer get their class.
type ClassLoss struct {
	Workload inventory.Object `json:"workload"`
	Class    string           `json:"class"`
}

// UndoneRelease is a HelmRelease that has derived fields.
type UndoneRelease struct {
	Name string `json:"name"`
	// Fields describes each label, annotation and spec field that changes.
	Fields []string `json:"fields"`
	// Upgrades is true if the spec changes, which makes Flux upgrade the release.
	Upgrades bool `json:"upgrades"`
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
func exemptionCandidates(report *scan.Report) (found []ExemptionCandidate) {
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			if f.Verdict != review.Denied {
				continue
			}

			at := slices.IndexFunc(found, func(e ExemptionCandidate) bool { return e.Controller == f.Controller })
			if at < 0 {
				at = len(found)
				found = append(found, ExemptionCandidate{Controller: f.Controller})
				if accounts := policy.Creators(schema.ParseGroupKind(f.Controller)); len(accounts) > 0 {
					found[at].Creator = accounts[0] // the controller's own ServiceAccount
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
