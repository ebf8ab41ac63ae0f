package preview

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Text is the report for people. It is of sentences, and no line of it is broken.
func (r *Drain) Text(int) string {
	var b strings.Builder
	r.head(&b)
	if len(r.Reschedulable) > 0 {
		r.landing(&b)
		r.rest(&b)
		r.compare(&b)
		r.notes(&b)
	}
	r.vms(&b)
	if len(r.Notes) > 0 {
		b.WriteString("\n" + output.Notes(r.Notes, 0))
	}
	return b.String()
}

func (r *Drain) head(b *strings.Builder) {
	if r.free() {
		fmt.Fprintf(b, "Drain of %s: no Pod has to land elsewhere, so nothing is reserved.\n", r.Candidate)
		return
	}
	fmt.Fprintf(b, "Drain of %s: %s to land elsewhere.\n", r.Candidate, movers(len(r.Reschedulable), len(r.Machines), "has", "have"))
	r.stops(b)
	if len(r.Reschedulable) == 0 {
		return
	}
	size := r.audit.Size()
	fmt.Fprintf(b, "Reservation, %s%s: ", size.Mode, r.because())
	if len(size.Refused) > 0 {
		fmt.Fprintln(b, "refused.")
		for _, refusal := range size.Refused {
			fmt.Fprintf(b, "  %s.\n", refusal)
		}
		return
	}
	fmt.Fprintf(b, "%s.\n", written(quantities(size.Requests), "a Pod's place alone, as the Pods request nothing"))
	if r.Placeholder != nil && len(r.Placeholder.Tolerates) > 0 {
		fmt.Fprintf(b, "  It tolerates what the node was given: %s.\n", strings.Join(r.Placeholder.Tolerates, ", "))
	}
	if len(size.Clamped) > 0 {
		fmt.Fprintf(b, "  The Pods request more than the node has beside its DaemonSets and static Pods: %s is not reserved.\n", written(r.Clamped, ""))
	}
}

func (r *Drain) because() string {
	if len(r.known.Classes) == 0 {
		return ""
	}
	return " (as every class of the node asks: " + strings.Join(r.known.Classes, ", ") + ")"
}

// landing says where the placeholder could land, and how the Pods fare there.
func (r *Drain) landing(b *strings.Builder) {
	size := r.audit.Size()
	if !size.Reserves() {
		return
	}
	if size.OverQuota != nil {
		fmt.Fprintf(b, "No node could take it, not a new one either: %s.\n", size.OverQuota)
		return
	}
	if len(size.Absorb) == 0 {
		fmt.Fprintf(b, "No existing node could take it, of %d: only a new one.\n", len(size.Excluded))
		excluded(b, size)
		return
	}
	fmt.Fprintf(b, "It could land on %d of %d other nodes: %s.\n", len(size.Absorb), len(size.Absorb)+len(size.Excluded), some(size.Absorb))
	excluded(b, size)
	var whole []string
	var partly []surge.Host
	for _, host := range r.absorbing() {
		if len(host.Refused) == 0 {
			whole = append(whole, host.Node)
		} else {
			partly = append(partly, host)
		}
	}
	if len(whole) > 0 {
		fmt.Fprintf(b, "%s a place on %s.\n", of(len(r.Reschedulable), len(r.Reschedulable)), some(whole))
	}
	for _, host := range partly[:min(shown, len(partly))] {
		r.onHost(b, &host)
	}
	if more := len(partly) - shown; more > 0 {
		fmt.Fprintf(b, "%d more nodes refuse some of them.\n", more)
	}
}

// excluded says why the other nodes could not take it.
func excluded(b *strings.Builder, size *surge.Size) {
	if len(size.Why) > 0 {
		fmt.Fprintf(b, "  Excluded: %s.\n", strings.Join(size.Why, "; "))
	}
}

func (r *Drain) onHost(b *strings.Builder, host *surge.Host) {
	all := len(r.Reschedulable)
	fmt.Fprintf(b, "%s a place on %s;", of(all-len(host.Refused), all), host.Node)
	none := func(refused surge.Refused) string {
		return fmt.Sprintf("%s has none: %s (%s)", refused.Pod, why(refused.Reason), r.audit.Remedy(&refused))
	}
	if len(host.Refused) == 1 {
		fmt.Fprintln(b, " "+none(host.Refused[0]))
		return
	}
	fmt.Fprintln(b)
	few(b, host.Refused, none)
}

// few writes a line for each of the first of many, and how many more there are.
func few[T any](b *strings.Builder, all []T, line func(T) string) {
	for _, one := range all[:min(shown, len(all))] {
		fmt.Fprintf(b, "  %s\n", line(one))
	}
	if more := len(all) - shown; more > 0 {
		fmt.Fprintf(b, "  and %d more\n", more)
	}
}

// why says who refuses whom, where two Pods do not go together.
func why(reason *placement.Reason) string {
	if reason.Stage != placement.StageAntiAffinity || reason.Blocking.Name == "" {
		return output.Line(reason.String())
	}
	by := "by " + short(reason.TopologyKey) + " anti-affinity"
	if reason.Existing {
		return fmt.Sprintf("%s refuses it %s", reason.Blocking, by)
	}
	return fmt.Sprintf("it refuses %s %s", reason.Blocking, by)
}

func short(key string) string {
	switch key {
	case corev1.LabelHostname:
		return "hostname"
	case corev1.LabelTopologyZone:
		return "zone"
	case corev1.LabelTopologyRegion:
		return "region"
	default:
		return key
	}
}

// rest says how the Pods fare in the rest of the cluster.
func (r *Drain) rest(b *strings.Builder) {
	var without []Elsewhere
	for _, e := range r.Elsewhere {
		if e.Verdict != placed {
			without = append(without, e)
		}
	}
	all := len(r.Elsewhere)
	if len(without) == 0 {
		fmt.Fprintf(b, "One after another, %s a place in the rest of the cluster as it is.\n", of(all, all))
		return
	}
	fmt.Fprintf(b, "One after another, %s a place in the rest of the cluster as it is;\n", of(all-len(without), all))
	few(b, without, func(e Elsewhere) string {
		return fmt.Sprintf("%s has none%s: %s", e.Pod, hope(e.Possible), strings.Join(e.Reasons, "; "))
	})
	r.added(b)
}

// added says how the Pods would fare on a new node.
func (r *Drain) added(b *strings.Builder) {
	all := len(r.Reschedulable)
	if len(r.NewNode.Refused) == 0 {
		whole := "all of them"
		if all == 1 {
			whole = "it"
		}
		fmt.Fprintf(b, "A new node like %s would take %s.\n", r.Candidate, whole)
		return
	}
	fmt.Fprintf(b, "A new node like %s would take %d of %d;\n", r.Candidate, r.NewNode.Takes, all)
	few(b, r.NewNode.Refused, func(p Pod) string { return "not " + p.Pod + ": " + p.Reason })
	for _, of := range r.NewNode.Types {
		if of.Takes > r.NewNode.Takes {
			fmt.Fprintf(b, "One of type %s, like %s, would take %d.\n", of.Type, of.Node, of.Takes)
		}
	}
}

// hope says whether who has no place may have one if the others land otherwise.
func hope(possible []string) string {
	if len(possible) > 0 {
		return ", unless the others land otherwise (" + some(possible) + ")"
	}
	return " wherever the others land"
}

// written lists quantities by name.
func written(quantities map[string]string, none string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(quantities)) {
		parts = append(parts, name+" "+quantities[name])
	}
	if len(parts) == 0 {
		return none
	}
	return strings.Join(parts, ", ")
}

func of(pods, all int) string {
	if pods == 1 {
		return fmt.Sprintf("1 of %d Pods has", all)
	}
	return fmt.Sprintf("%d of %d Pods have", pods, all)
}

func some(all []string) string { return output.Some(all, shown) }

// compare shows both sizes side by side.
func (r *Drain) compare(b *strings.Builder) {
	var rows []output.Row
	for _, size := range []struct {
		mode surge.Mode
		*Size
	}{{surge.DrainSized, &r.Compare.DrainSized}, {surge.WholeNode, &r.Compare.WholeNode}} {
		asks, absorb, excluded := "refused", "-", "-"
		if size.Requests != nil {
			asks, absorb, excluded = written(size.Requests, "-"), strconv.Itoa(size.Absorb), strconv.Itoa(size.Excluded)
		}
		headroom := "-"
		if size.Headroom != nil {
			headroom = strings.TrimSpace(string(size.Headroom.Verdict) + " " + written(size.Headroom.Short, ""))
		}
		rows = append(rows, output.Row{Cells: []string{
			"  " + string(size.mode), asks, absorb, excluded, strconv.Itoa(len(size.Unplaced)), written(size.Extra, "-"), headroom}})
	}
	fmt.Fprintln(b)
	if r.Compare.DrainSized.Headroom != nil || r.Compare.WholeNode.Headroom != nil {
		fmt.Fprintln(b, "Headroom is a check beforehand, not an invariant: what is in use may change before the placeholder is there.")
	}
	b.WriteString(output.Table(0, []string{"  SIZE", "REQUESTS", "NODES", "EXCLUDED", "UNPLACED", "EXTRA", "HEADROOM"}, rows))
}

// vms says where the Machines could go.
func (r *Drain) vms(b *strings.Builder) {
	if len(r.Machines) == 0 {
		return
	}
	title := "Machines have to go too, and a placeholder Pod reserves nothing for them:"
	if r.Alone() {
		title = "A placeholder Pod would reserve nothing for Machines:"
	}
	fmt.Fprintln(b, "\n"+title)
	few(b, r.Machines, func(e Elsewhere) string {
		if e.Node != "" {
			return e.Pod + " could go to " + e.Node
		}
		return fmt.Sprintf("%s has no place%s: %s%s", e.Pod, hope(e.Possible), strings.Join(e.Reasons, "; "), r.renewed(&e))
	})
}

// renewed says that a new node would take a Machine that has no place.
func (r *Drain) renewed(e *Elsewhere) string {
	if slices.ContainsFunc(r.audit.New.Machines, func(m surge.Refused) bool { return m.Pod.String() == e.Pod }) {
		return ""
	}
	return "; a new node like " + r.Candidate + " would take it"
}

// movers says how many have to go, with the verb for one and for several.
func movers(pods, machines int, one, several string) string {
	parts := slices.DeleteFunc([]string{plural(pods, "Pod"), plural(machines, "Machine")}, func(part string) bool { return strings.HasPrefix(part, "0 ") })
	if pods+machines == 1 {
		several = one
	}
	return cmp.Or(strings.Join(parts, " and "), "0 Pods") + " " + several
}
