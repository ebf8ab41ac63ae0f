package review

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// dryPods are the Pods that a draft would start.
type dryPods struct {
	requests []*placement.Request
	count    int  // Pods in all, of which requests may be the first few
	every    bool // a Pod on every node that takes it: a DaemonSet's
	forced   bool // the Pod names its node itself
}

// pods is how many there are, and of which the first are previewed.
func (d *dryPods) pods() string {
	if len(d.requests) < d.count {
		return fmt.Sprintf("the first %d of %d Pods", len(d.requests), d.count)
	}
	return fmt.Sprintf("%d Pods", d.count)
}

var errOutsized = errors.New("the object has too many fields and elements, or too large a quantity")

// read makes the requests of a draft, no more than a preview may cost. A DaemonSet is
// one Pod that is asked of every node, as its controller would. The namespace is the
// request's: an object that a controller made may come without.
func (draft *Draft) read() (*dryPods, error) {
	if pod := draft.Pod; pod != nil {
		if placement.ExceedsLimits(pod) {
			return nil, errOutsized
		}
		pod.Namespace = draft.Namespace
		forced := pod.Spec.NodeName != ""
		one, err := placement.FromNewPod(pod)
		return &dryPods{requests: []*placement.Request{one}, count: 1, forced: forced}, err
	}
	values := bounded.Values(draft.Workload)
	if values > previewedValues {
		return nil, errOutsized
	}
	w, ok, err := placement.ReadWorkload(draft.Workload)
	if err != nil || !ok {
		return &dryPods{}, err
	}
	if w.ExceedsLimits() {
		return nil, errOutsized
	}
	w.SetNamespace(draft.Namespace)
	count, counted := w.Count()
	if !counted {
		one, err := w.AnyNode()
		return &dryPods{requests: []*placement.Request{one}, count: 1, every: true}, err
	}
	bound := min(count, previewedPods, max(1, previewedBytes/len(draft.Workload)), max(1, copiedValues/values))
	requests, err := w.Requests(placement.Copies{Replicas: &bound})
	return &dryPods{requests: requests, count: count}, err
}

// bound leaves no more requests than may be judged on so many nodes.
func (d *dryPods) bound(nodes int) {
	most := max(1, judgedNodes/max(1, nodes))
	d.requests = d.requests[:min(len(d.requests), most)]
}

// found says how many Pods would find a node, and how many only may.
func (d *dryPods) found(previews []*placement.Preview) string {
	count := map[placement.Verdict]int{}
	for _, p := range previews {
		count[p.Verdict]++
	}
	text := fmt.Sprintf("%d of %s would find a node", count[placement.Fits], d.pods())
	if may := count[placement.MayFit]; may > 0 {
		text += fmt.Sprintf(", %d may", may)
	}
	return text
}

// lacking is the first Pod that finds no node.
func lacking(previews []*placement.Preview) *placement.Preview {
	for _, p := range previews {
		if len(p.Candidates) == 0 {
			return p
		}
	}
	return nil
}

// byNode counts the Pods that each node would take; empty where none wins one.
func byNode(previews []*placement.Preview) string {
	on := map[string]int{}
	for _, p := range previews {
		if p.Winner != "" {
			on[p.Winner]++
		}
	}
	var parts []string
	for _, node := range slices.Sorted(maps.Keys(on)) {
		parts = append(parts, fmt.Sprintf("%s %d", node, on[node]))
	}
	return strings.Join(parts, ", ")
}

// dropped is why the other nodes are no candidates, as many reasons to a warning as
// it can hold.
func dropped(p *placement.Preview) []string {
	const head = "dropped: "
	var texts []string
	for _, reason := range p.Reasons() {
		last := len(texts) - 1
		if last >= 0 && len("preview: ")+len(texts[last])+len("; ")+len(reason) <= maxWarningLength {
			texts[last] += "; " + reason
			continue
		}
		texts = append(texts, head+reason)
	}
	return texts
}

func notJudged(p *placement.Preview) string {
	var text strings.Builder
	for _, unknown := range p.Unknown() {
		text.WriteString("; " + unknown)
	}
	if p.UnmodelledPoints > 0 && len(p.Candidates) > 1 {
		fmt.Fprintf(&text, "; up to %d points are decided by what is not modelled", p.UnmodelledPoints)
	}
	return text.String()
}
