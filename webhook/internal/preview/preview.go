// Package preview describes the nodes on which the Pods of a server-side dry run could be scheduled.
package preview

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
)

// Previewer computes previews. It is safe for concurrent use.
type Previewer struct {
	State     sources.State // nil turns previews off
	Scheduler *placement.Scheduler
	// Predict applies admission and injection to a Pod of the draft's workload.
	Predict func(draft *Draft, template *decoded.Template, pod *corev1.Pod) podmodel.Result

	previews  chan struct{} // one slot per running preview
	previewed sync.Map      // the tenants that hold a slot
}

// New returns a Previewer with the given fields.
func New(state sources.State, scheduler *placement.Scheduler, predict func(*Draft, *decoded.Template, *corev1.Pod) podmodel.Result) *Previewer {
	return &Previewer{State: state, Scheduler: scheduler, Predict: predict, previews: make(chan struct{}, maxConcurrentPreviews)}
}

// Draft is a Pod or workload from a server-side dry run, for which a placement preview is wanted.
// The preview may modify Pod.
type Draft struct {
	Namespace string // from the admission request
	Pod       *corev1.Pod
	Workload  []byte // JSON; used if Pod is nil
	// OldWorkload is the JSON of the workload before an update, or nil.
	OldWorkload []byte
	// All is set if the user may list nodes and Pods in the whole cluster. Other users get only
	// counts, and none that depends on the labels or affinity of other namespaces' Pods.
	All bool
	// Now is the time of the request, for exemptions that expire.
	Now time.Time
	// Done stops the preview when it is closed.
	Done <-chan struct{}
}

// Limits on one preview:
//
// previewWarnings limits its lines, and maxNodeEvaluations how often a node is evaluated.
// previewedValues limits the size of the object. previewedPods, previewedBytes and copiedValues
// limit the Pods made from it, whatever its replica count. previewSteps limits the placement work,
// during which cache updates wait, to a few hundred milliseconds. maxConcurrentPreviews limits the
// previews that run at once, and each tenant may run only one.
const (
	previewWarnings       = 4
	maxNodeEvaluations    = 100_000
	previewedPods         = 100
	previewedBytes        = 4 << 20
	previewedValues       = 1 << 14
	copiedValues          = 1 << 15
	previewSteps          = 3_000_000
	maxConcurrentPreviews = 2
)

// Preview returns warnings that describe where the draft's Pods could be scheduled now. It uses
// cached data and never affects the verdict.
func (r *Previewer) Preview(draft *Draft) []string {
	if r.State == nil {
		return nil
	}
	lines := r.previewLines(draft)
	warnings := make([]string, 0, len(lines))
	for _, text := range lines[:min(len(lines), previewWarnings)] {
		warnings = append(warnings, message.Clip(message.Printable("preview: "+text)))
	}
	return warnings
}

// previewLines computes a preview unless too many are running. It decodes the draft before it locks
// the snapshot, because decoding can be slow and cache updates wait for the lock.
func (r *Previewer) previewLines(draft *Draft) []string {
	const busy = "skipped: too many previews are running; try again"
	tenant := tenantv1.Top(draft.Namespace)
	if _, has := r.previewed.LoadOrStore(tenant, nil); has {
		return []string{busy}
	}
	defer r.previewed.Delete(tenant)
	select {
	case r.previews <- struct{}{}:
		defer func() { <-r.previews }()
	default:
		return []string{busy}
	}
	pods, err := r.placementRequests(draft)
	if err != nil {
		return []string{"skipped: " + err.Error()}
	}
	if len(pods.requests) == 0 {
		return nil // the workload has no Pods
	}
	if rejected := pods.requests[0].Admission.Rejected; rejected != "" {
		return []string{"no Pod would be created: " + rejected}
	}
	if !draft.All && pods.requests[0].Crosses() {
		return []string{"skipped: its affinity refers to Pods in other namespaces, which you may not list"}
	}
	var lines []string
	if sources.ReadState(r.State, draft.Done, draft.Namespace, func(s *placement.Snapshot) { lines = pods.preview(s, draft, r.Scheduler) }) {
		return r.addStaleNotice(lines)
	}
	select {
	case <-draft.Done: // timed out in the queue
		return []string{busy}
	default:
		return []string{"skipped: the cache of nodes and Pods has not synced yet"}
	}
}

// addStaleNotice adds a line if the cached data is old. The line comes second, so that the limit on
// lines never removes it.
func (r *Previewer) addStaleNotice(lines []string) []string {
	state, lags := r.State.(sources.Aged)
	if !lags || state.Age() < staleStateAge {
		return lines
	}
	age := state.Age()
	return slices.Insert(lines, min(1, len(lines)), fmt.Sprintf("the data is %d minutes old: no watch event for nodes, Pods or namespaces has arrived since", int(age.Minutes())))
}

// staleStateAge is the age at which cached data counts as old. A healthy watch gets an event or
// bookmark at least every ten minutes.
const staleStateAge = 15 * time.Minute

func (d *previewPods) preview(s *placement.Snapshot, draft *Draft, scheduler *placement.Scheduler) []string {
	d.limitToNodes(s.Nodes())
	options := placement.Options{Limit: previewSteps, Done: draft.Done, Scheduler: scheduler}
	if !draft.All {
		options.Heard = draft.Namespace
	}
	previews := placement.Rank(s, d.requests, options)
	if last := len(previews) - 1; previews[last].Cut {
		previews = previews[:last]
		d.requests = d.requests[:last]
	}
	if len(previews) == 0 {
		return []string{"cut short: its constraints are too expensive to evaluate on this many nodes and Pods"}
	}
	if !slices.ContainsFunc(previews, isNew) {
		return []string{"its Pods keep running, and no new one is needed"}
	}
	if !draft.All {
		return []string{d.summary(previews)}
	}
	return d.details(previews)
}

// isNew reports whether a preview is of a Pod that would be scheduled, and not of one that keeps running.
func isNew(p *placement.Preview) bool { return !p.Running }

// summary returns the counts that every user may see.
func (d *previewPods) summary(previews []*placement.Preview) string {
	first := previews[slices.IndexFunc(previews, isNew)]
	text := fmt.Sprintf("%d of %d nodes", len(first.Candidates), first.Total)
	if first.Verdict == placement.MayFit {
		text = "may fit, " + text
	}
	if d.every {
		return text + " would run its Pod" + describeUnmodelled(first)
	}
	if d.count > 1 {
		text += " for the first Pod; " + d.describeFits(previews)
	}
	return text + describeUnmodelled(first)
}

// details returns the full preview, for a user who may list nodes and Pods.
func (d *previewPods) details(previews []*placement.Preview) []string {
	first := previews[slices.IndexFunc(previews, isNew)]
	texts := []string{d.summary(previews) + d.describeChoice(first)}
	if on := podsByNode(previews); len(previews) > 1 && on != "" {
		texts = append(texts, "Pods by node: "+on)
	}
	failed := firstUnschedulable(previews)
	if failed == nil {
		return append(texts, rejectionLines(first)...)
	}
	if len(previews) > 1 {
		texts = append(texts, fmt.Sprintf("Pod %d of %s: 0 of %d nodes%s", failed.Index+1, d.describeCount(), failed.Total, describeFailure(failed)))
	}
	return append(texts, rejectionLines(failed)...)
}

// describeChoice names the node that would win, or explains why none fits.
func (d *previewPods) describeChoice(p *placement.Preview) string {
	var text strings.Builder
	switch {
	case len(p.Candidates) == 0:
		text.WriteString(describeFailure(p))
	case d.every:
	case p.Scheduler != "":
		fmt.Fprintf(&text, "; another scheduler decides, %s: feasible by the standard rules", p.Scheduler)
	default:
		text.WriteString("; " + describeCandidate(p, 0))
		if len(p.Candidates) > 1 {
			text.WriteString(", then " + describeCandidate(p, 1))
		}
		if p.Tied > 1 {
			fmt.Fprintf(&text, ", %d alike", p.Tied)
		}
	}
	if d.forced {
		text.WriteString("; forced by spec.nodeName")
	}
	if !p.Informative && len(p.Candidates) > 0 {
		text.WriteString("; preferences not informative: " + p.InformativeReason)
		if p.AffineNode != "" {
			text.WriteString(" (" + p.AffineNode + ")")
		}
	}
	return text.String()
}

// describeCandidate formats a node with its score. With preferred binary affinity it adds the number
// of wanted neighbours minus unwanted ones.
func describeCandidate(p *placement.Preview, i int) string {
	c := p.Candidates[i]
	if c.Affinity != nil {
		return fmt.Sprintf("%s (neighbours %+d, score %d)", c.Node, c.Tier, c.Score)
	}
	return fmt.Sprintf("%s (score %d)", c.Node, c.Score)
}

// describeFailure explains why a Pod has no candidate node.
func describeFailure(p *placement.Preview) string {
	text := ": " + string(p.Verdict)
	if p.Shortfall != nil {
		text += ", " + p.Shortfall.Short() + " short"
	}
	if p.OldPods > 0 {
		text += fmt.Sprintf(", and the rollout stalls with %d old Pod(s)", p.OldPods)
	}
	if p.Full != "" {
		text += ", " + p.Full
	}
	if len(p.FirstOfGroup) > 0 {
		text += ", the first of a group that requires its own tag " + strings.Join(p.FirstOfGroup, ", ")
	}
	return text
}
