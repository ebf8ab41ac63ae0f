package preview

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file derives the Pods that a dry-run workload would create.

// previewPods are the Pods that a draft would create.
type previewPods struct {
	requests []*placement.Request
	count    int  // total number of Pods; requests may hold only the first few
	every    bool // a DaemonSet, with one Pod on every matching node
	forced   bool // the Pod sets spec.nodeName
}

// describeCount returns the number of Pods, and how many of them are previewed.
func (d *previewPods) describeCount() string {
	if len(d.requests) < d.count {
		return fmt.Sprintf("the first %d of %d Pods", len(d.requests), d.count)
	}
	return fmt.Sprintf("%d Pods", d.count)
}

var errTooLarge = errors.New("the object has too many fields and elements, or a resource quantity in it is too large")

// placementRequests returns the placement requests for a draft, within the preview limits. A
// DaemonSet is one Pod that is tried on every node.
func (r *Previewer) placementRequests(draft *Draft) (*previewPods, error) {
	if pod := draft.Pod; pod != nil {
		if placement.ExceedsLimits(pod) {
			return nil, errTooLarge
		}
		pod.Namespace = draft.Namespace
		forced := pod.Spec.NodeName != ""
		one, err := placement.FromAdmittedPod(pod, func(*corev1.Pod) podmodel.Result { return podmodel.Result{} }) // it has passed admission
		return &previewPods{requests: []*placement.Request{one}, count: 1, forced: forced}, err
	}
	values := bounded.Values(draft.Workload)
	if values > previewedValues {
		return nil, errTooLarge
	}
	w, ok, err := placement.ReadWorkload(draft.Workload)
	if err != nil || !ok {
		return &previewPods{}, err
	}
	if w.ExceedsLimits() {
		return nil, errTooLarge
	}
	w.SetNamespace(draft.Namespace)
	kind := w.GroupVersionKind().GroupKind()
	template, err := decoded.ReadWorkload(draft.Namespace, kind.Group, draft.Workload)
	if err != nil {
		return nil, err
	}
	admit := func(pod *corev1.Pod) podmodel.Result { return r.Predict(draft, template.Template, pod) }
	count, counted := w.Count()
	if !counted {
		one, err := w.AnyNodeAdmitted(admit)
		return &previewPods{requests: []*placement.Request{one}, count: 1, every: true}, err
	}
	bound := min(count, previewedPods, max(1, previewedBytes/len(draft.Workload)), max(1, copiedValues/values))
	requests, err := w.Requests(placement.Copies{First: bound, Admit: admit, Update: draft.update(kind)})
	return &previewPods{requests: requests, count: count}, err
}

// update says how the draft's workload relates to the stored one. It returns nil for a new workload.
func (draft *Draft) update(kind schema.GroupKind) *placement.Update {
	if draft.OldWorkload == nil || bounded.Values(draft.OldWorkload) > previewedValues {
		return nil
	}
	before, _, _ := workload.Find(kind, draft.OldWorkload) // an unreadable template counts as changed
	after, _, _ := workload.Find(kind, draft.Workload)
	return &placement.Update{Unchanged: podmodel.SameTemplate(after.JSON, before.JSON)}
}

// limitToNodes drops requests until evaluating each on every node stays within the limit.
func (d *previewPods) limitToNodes(nodes int) {
	most := max(1, maxNodeEvaluations/max(1, nodes))
	d.requests = d.requests[:min(len(d.requests), most)]
}

// describeFits reports how many Pods fit, and how many may fit.
func (d *previewPods) describeFits(previews []*placement.Preview) string {
	count := map[placement.Verdict]int{}
	for _, p := range previews {
		count[p.Verdict]++
	}
	text := fmt.Sprintf("%d of %s would find a node", count[placement.Fits], d.describeCount())
	if may := count[placement.MayFit]; may > 0 {
		text += fmt.Sprintf(", %d may", may)
	}
	return text
}

// firstUnschedulable returns the first preview without a candidate node.
func firstUnschedulable(previews []*placement.Preview) *placement.Preview {
	for _, p := range previews {
		if len(p.Candidates) == 0 {
			return p
		}
	}
	return nil
}

// podsByNode lists how many Pods each node would get. It is empty if no Pod has a winning node.
func podsByNode(previews []*placement.Preview) string {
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

// rejectionLines lists why nodes were rejected, with as many reasons per line as fit in a warning.
func rejectionLines(p *placement.Preview) []string {
	const head = "dropped: "
	var texts []string
	for _, reason := range p.Reasons() {
		last := len(texts) - 1
		if last >= 0 && len("preview: ")+len(texts[last])+len("; ")+len(reason) <= message.MaxWarningLength {
			texts[last] += "; " + reason
			continue
		}
		texts = append(texts, head+reason)
	}
	return texts
}

func describeUnmodelled(p *placement.Preview) string {
	var text strings.Builder
	for _, unknown := range p.Unknown() {
		text.WriteString("; " + unknown)
	}
	if p.UnmodelledPoints > 0 && len(p.Candidates) > 1 {
		fmt.Fprintf(&text, "; up to %d points come from scoring that is not modelled", p.UnmodelledPoints)
	}
	return text.String()
}
