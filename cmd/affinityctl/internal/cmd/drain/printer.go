package drain

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file prints a drain report. Start reading at Text, which prints the sections in order. The placeholder is
// an idle Pod that reserves capacity for the evicted Pods, and a Machine is a Kairon virtual machine. The report has
// two sets of results: where the placeholder fits (printPlaceholder), and where the evicted Pods fit without one
// (printElsewhere). r.Candidate is the node to drain.

// isPlaced reports whether the simulation found a node for the Pod or Machine.
func (e *Elsewhere) isPlaced() bool { return e.Node != "" }

// isRequiredByPod reports whether an evicted Pod requires the label. Otherwise only --require-same can.
func (n *Narrowing) isRequiredByPod() bool { return n.BoundBy != "" }

// Text formats the report as sentences and a table, wrapped to width.
func (r *Report) Text(width int) string {
	// The table must not be wrapped, so the text before it and the text after it are built separately.
	var head, tail strings.Builder
	table := ""
	output.Fprintf(&head, "Drain of %s: %s.\n", r.Candidate, r.summary())
	r.printBlockers(&head)
	if len(r.Reschedulable) > 0 {
		r.printPlaceholder(&head)
		r.printElsewhere(&head)
		table = r.comparison(width)
		r.printCaveats(&tail)
	}
	r.printMachines(&tail)
	r.printUnreplaced(&tail)
	if len(r.Notes) > 0 {
		tail.WriteString("\n")
	}

	return output.WrapLines(head.String(), width) + table + output.WrapLines(tail.String(), width) + output.Notes(r.Notes, width)
}

func (r *Report) summary() string {
	if len(r.Reschedulable)+len(r.Machines) == 0 {
		return "no Pod needs to move, so nothing is reserved"
	}
	return CountMovers(len(r.Reschedulable), len(r.Machines))
}

// printPlaceholder describes the placeholder, and then where it fits or why it cannot be created.
func (r *Report) printPlaceholder(b *strings.Builder) {
	output.Fprintf(b, "Placeholder, %s", r.mode)
	if len(r.modeClasses) > 0 {
		output.Fprintf(b, " (set by every class of the node: %s)", strings.Join(r.modeClasses, ", "))
	}

	p := r.Placeholder
	if p == nil {
		fmt.Fprintln(b, ": cannot be created.")
		printFirst(b, r.Refused, func(resource Refused) string { return resource.Reason + "." })
		return
	}

	output.Fprintf(b, ": %s.\n", output.FormatQuantities(p.Requests, "one Pod slot (the evicted Pods have no resource requests)"))
	if len(p.Tolerates) > 0 {
		output.Fprintf(b, "  It tolerates the node's taints: %s.\n", strings.Join(p.Tolerates, ", "))
	}
	if len(r.Clamped) > 0 {
		output.Fprintf(b, "  The Pods request more than the node's capacity minus its DaemonSets and static Pods; the excess is not reserved: %s.\n", output.FormatQuantities(r.Clamped, ""))
	}

	switch {
	case p.Denied != "":
		output.Fprintf(b, "The placeholder is optional, and %s.\n", p.Denied)
	case p.overQuota != "":
		output.Fprintf(b, "The placeholder exceeds a quota, so even a new node would not help: %s.\n", p.overQuota)
	default:
		r.printHosts(b)
	}
}

// printHosts lists the nodes that fit the placeholder, and the evicted Pods that do not fit there.
func (r *Report) printHosts(b *strings.Builder) {
	names := output.JoinShort(output.MapSlice(r.Absorb, func(h Host) string { return h.Node }))
	output.Fprintf(b, "The placeholder fits on %d of %d other nodes: %s.\n", len(r.Absorb), len(r.Absorb)+len(r.Excluded), cmp.Or(names, "it needs a new node"))
	if len(r.exclusions) > 0 {
		output.Fprintf(b, "  Excluded: %s.\n", strings.Join(r.exclusions, "; "))
	}

	var fitAll []string
	var fitSome []Host
	for _, host := range r.Absorb {
		if len(host.refused()) == 0 {
			fitAll = append(fitAll, host.Node)
		} else {
			fitSome = append(fitSome, host)
		}
	}

	if len(fitAll) > 0 {
		output.Fprintf(b, "%s on %s.\n", r.podsFit(len(r.Reschedulable)), output.JoinShort(fitAll))
	}
	for _, host := range fitSome[:min(output.MaxListed, len(fitSome))] {
		r.printHost(b, &host)
	}
	if more := len(fitSome) - output.MaxListed; more > 0 {
		output.Fprintf(b, "Some of the Pods do not fit on %d more nodes.\n", more)
	}
}

// printHost explains which evicted Pods do not fit on a node that fits the placeholder.
func (r *Report) printHost(b *strings.Builder, host *Host) {
	refused := host.refused()
	describe := func(p Pod) string { return p.Pod + " does not: " + p.explanation }

	output.Fprintf(b, "%s on %s;", r.podsFit(len(host.Pods)-len(refused)), host.Node)
	if len(refused) == 1 {
		output.Fprintf(b, " %s\n", describe(refused[0]))
		return
	}
	fmt.Fprintln(b)
	printFirst(b, refused, describe)
}

// printFirst prints up to output.MaxListed items, followed by a count of the rest.
func printFirst[T any](b *strings.Builder, all []T, line func(T) string) {
	for _, one := range all[:min(output.MaxListed, len(all))] {
		output.Fprintf(b, "  %s\n", line(one))
	}
	if more := len(all) - output.MaxListed; more > 0 {
		output.Fprintf(b, "  and %d more\n", more)
	}
}

// printElsewhere reports whether the evicted Pods fit on the existing nodes without a placeholder.
func (r *Report) printElsewhere(b *strings.Builder) {
	unplaced := slices.DeleteFunc(slices.Clone(r.Elsewhere), func(e Elsewhere) bool { return e.isPlaced() })
	placed := len(r.Elsewhere) - len(unplaced)
	if len(unplaced) == 0 {
		output.Fprintf(b, "Scheduled one at a time, %s on the existing nodes.\n", r.podsFit(placed))
		return
	}

	output.Fprintf(b, "Scheduled one at a time, %s on the existing nodes;\n", r.podsFit(placed))
	printFirst(b, unplaced, describeUnplaced)
	r.printNewNode(b)
}

func describeUnplaced(e Elsewhere) string {
	return fmt.Sprintf("%s fits on no node%s: %s", e.Pod, DescribeAlternatives(e.Possible), strings.Join(e.Reasons, "; "))
}

// printNewNode reports which evicted Pods would fit on a new node.
func (r *Report) printNewNode(b *strings.Builder) {
	total := len(r.Reschedulable)
	if len(r.NewNode.Refused) == 0 {
		pods := "all of them"
		if total == 1 {
			pods = "it"
		}
		output.Fprintf(b, "A new node like %s would fit %s.\n", r.Candidate, pods)
		return
	}

	output.Fprintf(b, "A new node like %s would fit %d of %d Pods;\n", r.Candidate, r.NewNode.Takes, total)
	printFirst(b, r.NewNode.Refused, func(p Pod) string { return "not " + p.Pod + ": " + p.Reason })
	for _, other := range r.NewNode.Types {
		if other.Takes > r.NewNode.Takes {
			output.Fprintf(b, "A new node of type %s, like %s, would fit %d of %d Pods.\n", other.Type, other.Node, other.Takes, total)
		}
	}
}

// DescribeAlternatives returns the clause that follows "fits on no node". possible lists the nodes
// that could fit the Pod if the other Pods were placed differently.
func DescribeAlternatives(possible []string) string {
	if len(possible) > 0 {
		return ", unless the other Pods are placed differently (" + output.JoinShort(possible) + ")"
	}
	return ", wherever the other Pods go"
}

// podsFit says that some of the evicted Pods fit, or that they may fit if any has unchecked
// constraints.
func (r *Report) podsFit(pods int) string {
	verb := "fit"
	switch {
	case pods > 0 && r.doubtful:
		verb = "may fit"
	case pods == 1:
		verb = "fits"
	}
	return fmt.Sprintf("%d of %d Pods %s", pods, len(r.Reschedulable), verb)
}

// comparison returns a table that compares a drain-sized with a whole-node placeholder.
func (r *Report) comparison(width int) string {
	text := "\n"
	if r.Compare.DrainSized.Headroom != nil || r.Compare.WholeNode.Headroom != nil {
		text += output.Wrap("HEADROOM is based on current usage, which may change before the placeholder is created.", width, 2)
	}

	header := []string{"  SIZE", "REQUESTS", "NODES", "EXCLUDED", "UNPLACED", "EXTRA", "HEADROOM"}
	rows := []output.Row{comparisonRow(surge.DrainSized, &r.Compare.DrainSized), comparisonRow(surge.WholeNode, &r.Compare.WholeNode)}
	return text + output.Table(width, header, rows)
}

func comparisonRow(mode surge.Mode, size *Size) output.Row {
	requests, nodes, excluded := "refused", "-", "-"
	canBeBuilt := size.Requests != nil
	if canBeBuilt {
		requests = output.FormatQuantities(size.Requests, "-")
		nodes = strconv.Itoa(size.Absorb)
		excluded = strconv.Itoa(size.Excluded)
	}

	headroom := "-"
	if size.Headroom != nil {
		headroom = strings.TrimSpace(string(size.Headroom.Verdict) + " " + output.FormatQuantities(size.Headroom.Short, ""))
	}

	unplaced := strconv.Itoa(len(size.Unplaced))
	return output.Row{Cells: []string{"  " + string(mode), requests, nodes, excluded, unplaced, output.FormatQuantities(size.Extra, "-"), headroom}}
}

// printMachines reports where the node's Machines fit.
func (r *Report) printMachines(b *strings.Builder) {
	if len(r.Machines) == 0 {
		return
	}
	title := "Machines must move too, and a placeholder Pod reserves no capacity for them:"
	if r.OnlyMachines() {
		title = "A placeholder Pod reserves no capacity for Machines:"
	}
	fmt.Fprintln(b, "\n"+title)
	printFirst(b, r.Machines, func(e Elsewhere) string {
		if e.isPlaced() {
			return e.Pod + " could go to " + e.Node
		}
		line := describeUnplaced(e)
		if !slices.Contains(r.NewNode.refusedMachines, e.Pod) {
			line += "; a new node like " + r.Candidate + " would fit it"
		}
		return line
	})
}

// printUnreplaced lists the evicted Pods that need no place, except those that block the drain.
func (r *Report) printUnreplaced(b *strings.Builder) {
	harmless := slices.DeleteFunc(slices.Clone(r.Unreplaced), func(p Unreplaced) bool { return p.Fails })
	if len(harmless) > 0 {
		fmt.Fprintln(b, "\nThese Pods need no other node:")
	}
	printFirst(b, harmless, func(p Unreplaced) string { return p.Pod + ": " + p.Why })
}

// CountMovers returns a phrase such as "2 Pods and 1 Machine need to move".
func CountMovers(pods, machines int) string {
	var subjects []string
	if pods > 0 {
		subjects = append(subjects, output.Plural(pods, "Pod"))
	}
	if machines > 0 {
		subjects = append(subjects, output.Plural(machines, "Machine"))
	}

	verb := "need"
	if pods+machines == 1 {
		verb = "needs"
	}
	return cmp.Or(strings.Join(subjects, " and "), "0 Pods") + " " + verb + " to move"
}

// printCaveats prints what limits the result: occupied nodes that fit a whole-node placeholder,
// required labels, budgets that slow the drain, Pods without a controller and unchecked constraints.
func (r *Report) printCaveats(b *strings.Builder) {
	if len(r.Residuals) > 0 {
		fmt.Fprintln(b, "\nThese nodes already run Pods but still fit a whole-node placeholder:")
	}
	for _, residual := range r.Residuals {
		output.Fprintf(b, "  %s: %s (%s)\n", residual.Host, residual.Name, residual.Detail)
	}

	if r.Placeholder == nil || r.Placeholder.Denied == "" { // a denied placeholder fits nowhere, but not because of a label
		r.printNarrowing(b)
	}
	slowing := slices.DeleteFunc(slices.Clone(r.Budgets), func(budget Budget) bool { return budget.Stops })
	printBudgets(b, "\nPodDisruptionBudgets slow down the drain:", slowing)
	if len(r.Unmanaged) > 0 {
		output.Fprintf(b, "\nThese Pods have no controller and will not be recreated: %s\n", output.JoinShort(r.Unmanaged))
	}

	if len(r.Unmodelled) > 0 {
		fmt.Fprintln(b, "\nThese Pods may not fit, because some of their constraints were not checked:")
	}
	for _, u := range r.Unmodelled {
		p := placement.Preview{Unmodelled: u.What, Unread: u.Unread} // built only for its wording of the two lists
		output.Fprintf(b, "  %s: %s\n", u.Pod, strings.Join(p.Unknown(), "; "))
	}
}

// printBudgets lists the budgets under a title. It prints nothing if there are none.
func printBudgets(b *strings.Builder, title string, budgets []Budget) {
	if len(budgets) > 0 {
		fmt.Fprintln(b, title)
	}
	for _, budget := range budgets {
		output.Fprintf(b, "  %s%s\n", budget.Budget, budget.Describe())
	}
}

// Describe explains how the budget blocks or slows evictions. The text is meant to follow the
// budget's name.
func (b *Budget) Describe() string {
	pods := output.JoinShort(b.Pods)
	switch {
	case !b.Stops:
		return fmt.Sprintf(" allows %d of %d evictions at once, so it takes %d rounds: %s", b.Allowed, len(b.Pods), b.Rounds, pods)
	case b.Why == surge.TooFew:
		return " currently allows no evictions: " + pods
	case b.Why == surge.Stale:
		return " allows no evictions until its status catches up with its spec: " + pods
	case b.Why == surge.Shared:
		return " selects the same Pods as another budget, so their eviction always fails: " + pods
	default:
		return ": " + b.Why + ": " + pods
	}
}

// printNarrowing reports which nodes the placeholder loses, or would lose, by requiring each label. The
// labels that an evicted Pod itself requires come first.
func (r *Report) printNarrowing(b *strings.Builder) {
	r.printBoundLabels(b)

	for _, n := range r.Narrowing {
		if n.isRequiredByPod() {
			continue
		}
		verb := "would exclude"
		if n.Required {
			verb = "excludes"
		}
		what := cmp.Or(output.JoinShort(n.Excluded), "no node")
		output.Fprintf(b, "\n--require-same %s (%s) %s %s; trade-off: %s.\n", n.Label, n.Value, verb, what, n.Price)
	}
}

// printBlockers lists the Pods, Machines and budgets that prevent the drain from finishing.
func (r *Report) printBlockers(b *strings.Builder) {
	blockers := r.PodBlockers()
	if len(blockers) > 0 {
		fmt.Fprintln(b, "The drain is blocked by these Pods:")
	}
	printFirst(b, blockers, func(p Blocker) string { return p.Pod + ": " + p.Message })

	// Do not list a Pod again that already appears as a blocker.
	stranded := slices.DeleteFunc(slices.Clone(r.Stranded), func(p Pod) bool {
		return slices.ContainsFunc(blockers, func(blocker Blocker) bool { return blocker.Pod == p.Pod })
	})
	if len(stranded) > 0 {
		output.Fprintf(b, "These fit on no existing node, and not on a new node like %s either:\n", r.Candidate)
	}
	printFirst(b, stranded, func(p Pod) string { return p.Pod + ": " + p.Reason })

	blocking := slices.DeleteFunc(slices.Clone(r.Budgets), func(budget Budget) bool { return !budget.Stops })
	printBudgets(b, "The drain is blocked by PodDisruptionBudgets:", blocking)
}

// printBoundLabels lists the nodes that the placeholder loses by requiring the same labels as the
// evicted Pods.
func (r *Report) printBoundLabels(b *strings.Builder) {
	for _, n := range r.Narrowing {
		if n.isRequiredByPod() && len(n.Excluded) > 0 {
			output.Fprintf(b, "\nThe placeholder requires %s=%s because %s does: it fits on %s instead of %d, excluding %s. Use --no-require-same to lift this restriction.\n",
				n.Label, n.Value, n.BoundBy, output.Plural(n.Hosts, "node"), n.Hosts+len(n.Excluded), output.JoinShort(n.Excluded))
		}
	}
}
