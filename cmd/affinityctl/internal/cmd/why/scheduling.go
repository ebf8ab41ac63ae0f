package why

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// describeScheduling says of a Pod that waits for a node where it could land; nothing of one
// that does not; and the command that says more.
func (a *explainer) describeScheduling(object []byte) (said, next string) {
	var pod corev1.Pod
	if _, err := state.Decode(object, &pod); err != nil ||
		pod.Spec.NodeName != "" || pod.Status.Phase != corev1.PodPending && pod.Status.Phase != "" {
		return "", ""
	}
	if gates := len(pod.Spec.SchedulingGates); gates > 0 {
		return fmt.Sprintf("blocked by %d scheduling gate(s)", gates), ""
	}
	request, err := placement.FromPod(&pod)
	if err != nil {
		return "could not determine where it can be scheduled: " + err.Error(), ""
	}
	return a.describePending(request), fmt.Sprintf("kubectl get pod %s -n %s -o yaml | affinityctl preview -f - --explain", pod.Name, pod.Namespace)
}

// describePending says why what has no node has none.
func (a *explainer) describePending(request *placement.Request) string {
	p, err := a.preview(request)
	if err != nil {
		return "could not determine where it can be scheduled: " + err.Error()
	}
	text := fmt.Sprintf("waiting for a node: %s, %d of %d nodes", p.Verdict, len(p.Candidates), p.Total)
	if p.Shortfall != nil {
		text += ", " + p.Shortfall.Short() + " short"
	}
	if said := p.Aggregate(); said != "" {
		text += "; " + said
	}
	for _, unknown := range p.Unknown() {
		text += "; " + unknown
	}
	return text
}

// preview asks the cluster where one could land.
func (a *explainer) preview(request *placement.Request) (*placement.Preview, error) {
	world := state.New(state.Options{})
	err := a.cluster.List(a.ctx, world, "", append(state.Placing(), state.Storage(world.Options())...)...)
	if missing := world.Unread("", state.Placing()...); err == nil && missing != nil {
		err = missing
	}
	if err != nil {
		return nil, err
	}
	return world.Placement().Preview(request, placement.Options{}), nil
}

// explainMachine says of a Machine where it is, or why it is nowhere. Classes govern Pods alone.
func (a *explainer) explainMachine(report *Report, of source.ObjectRef, object []byte) error {
	requests, _, err := placement.FromObject(object, placement.Copies{})
	if err != nil {
		return exit.Unavailable(err)
	}
	said, next := a.describePending(requests[0]), "affinityctl preview "+of.String()+" --explain"
	if node := requests[0].NodeName; node != "" {
		said, next = "it is on node "+node, "affinityctl preview "+of.String()+" --elsewhere"
	}
	report.Notes = append(report.Notes, fmt.Sprintf("%s is not a Pod, and classes apply only to Pods; %s; see %s", of, said, next))
	return nil
}

// describePlacement says how a Pod came to its node, where that is recorded, and the command that says more.
func (a *explainer) describePlacement(pod *lineage.Object) (said, next string) {
	records, err := a.cluster.PlacementRecords(a.ctx, pod.Namespace)
	at := slices.IndexFunc(records, func(r placement.Record) bool { return r.UID == string(pod.UID) })
	if err != nil || at < 0 {
		return "", ""
	}
	r := &records[at]
	text := fmt.Sprintf("on %s at %s, binary affinity %s", r.Node, r.At, r.Outcome)
	if r.Outside {
		text += ", outside class " + r.Class
	}
	return text, fmt.Sprintf("affinityctl placements %s -n %s", pod.Name, pod.Namespace)
}
