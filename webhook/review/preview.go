package review

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

// Draft is an object that somebody only tries: a Pod, which the preview takes, or a
// workload with a template.
type Draft struct {
	Namespace string // the request's
	Pod       *corev1.Pod
	Workload  []byte // JSON, where there is no Pod
	// All says that who tries it may list nodes and Pods of the whole cluster. Others
	// are told numbers alone, and none that rests on what other namespaces' Pods are
	// labelled or refuse: names, taints, loads and terms are other people's.
	All bool
	// Done cuts the preview short once it is closed.
	Done <-chan struct{}
}

// previewWarnings bounds what one preview says. The others bound what it costs: so many
// times is a node judged; of an object with at most so many values are so many Pods made,
// of so many bytes and values together, whatever number is asked for; so many steps does
// placement take while changes wait, some hundred milliseconds; and so many previews are
// made at a time, of one tenant one.
const (
	previewWarnings = 4
	judgedNodes     = 100_000
	previewedPods   = 100
	previewedBytes  = 4 << 20
	previewedValues = 1 << 14
	copiedValues    = 1 << 15
	previewSteps    = 3_000_000
	previewsAtWork  = 2
)

// Preview says, in warnings, where the Pods of a draft could land now. It rests on what
// watches last told, changes no verdict and is for people alone.
func (r *Reviewer) Preview(draft *Draft) []string {
	if !r.asksState() {
		return nil
	}
	told := r.tell(draft)
	warnings := make([]string, 0, len(told))
	for _, text := range told[:min(len(told), previewWarnings)] {
		warnings = append(warnings, clip(printable("preview: "+text)))
	}
	return warnings
}

// tell makes a preview when not too many are being made. The draft is read before the
// snapshot is held, for a draft may be large and changes wait meanwhile.
func (r *Reviewer) tell(draft *Draft) []string {
	const busy = "not to be had now: too many are being made; try again"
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
	pods, err := draft.read()
	if err != nil {
		return []string{"not to be had: " + err.Error()}
	}
	if len(pods.requests) == 0 {
		return nil // it runs no Pods
	}
	if !draft.All && pods.requests[0].Crosses() {
		return []string{"not previewed: it asks about Pods of other namespaces, which you may not list"}
	}
	var told []string
	if r.read(draft.Done, draft.Namespace, func(s *placement.Snapshot) { told = pods.preview(s, draft, r.options.Scheduler) }) {
		return r.dated(told)
	}
	select {
	case <-draft.Done: // it has had no turn
		return []string{busy}
	default:
		return []string{"not to be had yet: nodes and Pods have not been read completely"}
	}
}

// dated says beside a preview when it rests on what was long ago. It is second, so that
// no bound cuts it off.
func (r *Reviewer) dated(told []string) []string {
	state, lags := r.options.State.(Aged)
	if !lags || state.Age() < oldState {
		return told
	}
	age := state.Age()
	return slices.Insert(told, min(1, len(told)), fmt.Sprintf("as of %d minutes ago: nothing was heard of nodes, Pods or namespaces since", int(age.Minutes())))
}

// oldState is when a preview says how old it is: a watch that is healthy is heard of
// every ten minutes at the least.
const oldState = 15 * time.Minute

func (d *dryPods) preview(s *placement.Snapshot, draft *Draft, scheduler *placement.Scheduler) []string {
	d.bound(s.Nodes())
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
		return []string{"cut short: of what it asks, on so many nodes and Pods, there is too much to look at"}
	}
	if !draft.All {
		return []string{d.counts(previews)}
	}
	return d.whole(previews)
}

// counts is what anybody is told.
func (d *dryPods) counts(previews []*placement.Preview) string {
	first := previews[0]
	text := fmt.Sprintf("%d of %d nodes", len(first.Candidates), first.Total)
	if first.Verdict == placement.MayFit {
		text = "may fit, " + text
	}
	if d.every {
		return text + " would run its Pod" + notJudged(first)
	}
	if d.count > 1 {
		text += " for the first Pod; " + d.found(previews)
	}
	return text + notJudged(first)
}

// whole is what is told to those who may see it all themselves.
func (d *dryPods) whole(previews []*placement.Preview) []string {
	first := previews[0]
	texts := []string{d.counts(previews) + d.choice(first)}
	if on := byNode(previews); len(previews) > 1 && on != "" {
		texts = append(texts, "Pods by node: "+on)
	}
	failed := lacking(previews)
	if failed == nil {
		return append(texts, dropped(first)...)
	}
	if len(previews) > 1 {
		texts = append(texts, fmt.Sprintf("Pod %d of %s: 0 of %d nodes%s", failed.Index+1, d.pods(), failed.Total, why(failed)))
	}
	return append(texts, dropped(failed)...)
}

// choice is who would win, or why nobody can.
func (d *dryPods) choice(p *placement.Preview) string {
	var text strings.Builder
	switch {
	case len(p.Candidates) == 0:
		text.WriteString(why(p))
	case d.every:
	case p.Scheduler != "":
		fmt.Fprintf(&text, "; another scheduler decides, %s: feasible by the standard rules", p.Scheduler)
	default:
		text.WriteString("; " + standing(p, 0))
		if len(p.Candidates) > 1 {
			text.WriteString(", then " + standing(p, 1))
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

// standing is a candidate with its score, and where a binary value prefers something how
// many neighbours speak for it, less those against.
func standing(p *placement.Preview, i int) string {
	c := p.Candidates[i]
	if c.Affinity != nil {
		return fmt.Sprintf("%s (neighbours %+d, score %d)", c.Node, c.Tier, c.Score)
	}
	return fmt.Sprintf("%s (score %d)", c.Node, c.Score)
}

// why is what a Pod without candidates comes to.
func why(p *placement.Preview) string {
	text := ": " + string(p.Verdict)
	if p.Shortfall != nil {
		text += ", " + p.Shortfall.Short() + " short"
	}
	if p.Full != "" {
		text += ", " + p.Full
	}
	if len(p.FirstOfGroup) > 0 {
		text += ", the first of a group that asks for its own tag " + strings.Join(p.FirstOfGroup, ", ")
	}
	return text
}
