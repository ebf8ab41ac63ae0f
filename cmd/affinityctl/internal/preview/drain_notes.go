package preview

import (
	"fmt"
	"io"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// notes are what stands beside the answer: what a whole node's worth does not
// exclude, what would narrow it, and what the audit does not know.
func (r *Drain) notes(b *strings.Builder) {
	if len(r.Residuals) > 0 {
		fmt.Fprintln(b, "\nOccupied hosts take a whole node's worth all the same:")
	}
	for _, residual := range r.Residuals {
		fmt.Fprintf(b, "  %s: %s (%s)\n", residual.Host, residual.Name, residual.Detail)
	}
	r.narrowing(b)
	r.budgets(b, "\nPodDisruptionBudgets make the drain slower:", false)
	if len(r.Unmanaged) > 0 {
		fmt.Fprintf(b, "\nNothing creates these Pods again: %s\n", some(r.Unmanaged))
	}
	if len(r.Unmodelled) > 0 {
		fmt.Fprintln(b, "\nNot known, so that there may be no place:")
	}
	for _, u := range r.Unmodelled {
		p := placement.Preview{Unmodelled: u.What, Unread: u.Unread}
		fmt.Fprintf(b, "  %s: %s\n", u.Pod, strings.Join(p.Unknown(), "; "))
	}
}

// budgets lists those that stop the drain, or those that only make it slower.
func (r *Drain) budgets(b *strings.Builder, title string, stops bool) {
	for _, budget := range r.Budgets {
		if budget.Stops != stops {
			continue
		}
		if title != "" {
			fmt.Fprintln(b, title)
			title = ""
		}
		fmt.Fprintf(b, "  %s%s\n", budget.Budget, budget.holds())
	}
}

// holds says how a budget holds up evictions, for people, behind its name.
func (b *Budget) holds() string {
	pods := some(b.Pods)
	switch {
	case !b.Stops:
		return fmt.Sprintf(" allows %d of %d evictions at once, so it takes %d rounds: %s", b.Allowed, len(b.Pods), b.Rounds, pods)
	case b.Why == surge.TooFew:
		return " allows no eviction now: " + pods
	default:
		return ": " + b.Why + ": " + pods
	}
}

func (r *Drain) narrowing(b *strings.Builder) {
	r.keeps(b)
	for _, n := range r.Narrowing {
		if n.BoundBy != "" {
			continue
		}
		verb := "would take away"
		if n.Required {
			verb = "takes away"
		}
		what := "no node"
		if len(n.Excluded) > 0 {
			what = some(n.Excluded)
		}
		fmt.Fprintf(b, "\n--require-same %s (%s) %s %s; its price: %s.\n", n.Label, n.Value, verb, what, n.Price)
	}
}

// assumed is what the audit takes for granted, a sentence each.
func assumed(a *surge.Report) (notes []string) {
	if a.Standing != "" {
		notes = append(notes, fmt.Sprintf("Pod %s is on %s already: it is taken for this placeholder, so it neither leaves nor is a neighbour", a.Earlier, a.Standing))
	}
	if over := a.Size().OverQuota; over != nil {
		notes = append(notes, fmt.Sprintf("a quota of its namespace refuses the placeholder wherever it would land: %s", over))
	}
	if size := a.Size(); size.Headroom == surge.InsufficientHeadroom {
		notes = append(notes, "the limit has no headroom for the placeholder, so no node would be made for it: "+written(quantities(size.Short), "")+" short")
	}
	if len(a.Marks) > 0 {
		notes = append(notes, "no other node has these taints, and no Pod that leaves tolerates them by name, so they are taken to say that the node is being maintained, and the placeholder does not tolerate them: "+some(a.Marks))
	}
	if equals := a.Equals(); len(equals) > 0 {
		notes = append(notes, "these cannot preempt the placeholder, so delete it when they leave, or give it a --priority-class of a lower value: "+some(names(equals)))
	}
	for _, resource := range a.Size().Unlimited() {
		notes = append(notes, fmt.Sprintf("the node has no %s beside its DaemonSets and static Pods, or does not say how much, so none is reserved", resource))
	}
	if len(a.Terminating) > 0 {
		notes = append(notes, "Pods that are being deleted are counted all the same, since something may create them again: "+some(names(a.Terminating)))
	}
	return notes
}

// free says that nobody has to leave.
func (r *Drain) free() bool { return len(r.Reschedulable)+len(r.Machines) == 0 }

// Alone says that only Machines have to leave, for which a placeholder reserves nothing.
func (r *Drain) Alone() bool { return len(r.Reschedulable) == 0 && len(r.Machines) > 0 }

// stops says what keeps the drain from being finished.
func (r *Drain) stops(b *strings.Builder) {
	if len(r.Stranded) > 0 {
		fmt.Fprintf(b, "These can go nowhere, and a new node like %s would not take them either:\n", r.Candidate)
	}
	few(b, r.Stranded, func(p Pod) string { return p.Pod + ": " + p.Reason })
	r.budgets(b, "As things stand it cannot be finished, for PodDisruptionBudgets:", true)
}

// comments are what a person should know who reads what is applied: what stops the drain,
// the Machines, the price of the labels to which the placeholder keeps, and the notes.
func (r *Drain) comments() string {
	var b strings.Builder
	r.stops(&b)
	r.vms(&b)
	r.keeps(&b)
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "note: %s\n", note)
	}
	return output.Comments(b.String())
}

// keeps says what it costs that the placeholder keeps to where the Pods may go.
func (r *Drain) keeps(b *strings.Builder) {
	for _, n := range r.Narrowing {
		if n.BoundBy != "" && len(n.Excluded) > 0 {
			fmt.Fprintf(b, "\nThe placeholder keeps to %s %s, by which %s is bound: %s instead of %d, without %s. --no-require-same lets it go there.\n",
				n.Label, n.Value, n.BoundBy, plural(n.Hosts, "host"), n.Hosts+len(n.Excluded), some(n.Excluded))
		}
	}
}

// Manifest writes the placeholder as kubectl applies it. There must be one.
func (r *Drain) Manifest(w io.Writer) error {
	content, err := applied(r.audit.Placeholder)
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(content)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "# Reserves room for the drain of %s, %s. Cordon the node before this is\n"+
		"# created, so that it does not land there, and delete it when the Pods leave.\n%s%s",
		r.Candidate, r.audit.Mode, r.comments(), text)
	return err
}

// applied is a placeholder as kubectl applies it.
func applied(pod *corev1.Pod) (map[string]any, error) {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(pod)
	delete(content, "status") // which only the cluster writes
	return content, err
}

// HasManifest says whether something is reserved.
func (r *Drain) HasManifest() bool { return r.audit.Placeholder != nil }
