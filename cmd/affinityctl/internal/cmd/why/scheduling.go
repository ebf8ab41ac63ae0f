package why

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file adds to the report where a Pod or a Machine (a Kairon virtual machine) can be scheduled, or how it was
// placed. A preview runs the scheduler model on the nodes of the cluster, and changes nothing.

// describeScheduling explains why a pending Pod has no node, and returns a command that shows more
// detail. It returns empty strings for any other Pod.
func (e *explainer) describeScheduling(object []byte) (summary, next string) {
	var pod corev1.Pod
	if _, err := state.Decode(object, &pod); err != nil {
		return "", ""
	}
	isPending := pod.Status.Phase == corev1.PodPending || pod.Status.Phase == ""
	if pod.Spec.NodeName != "" || !isPending {
		return "", ""
	}

	if gates := pod.Spec.SchedulingGates; len(gates) > 0 {
		text := "blocked by " + describeGates(gates)
		if affinityclass.HasStrayRestoreGate(pod.Labels, gates) {
			text += "; Velero has not restored the Pod, so remove the gate " + affinityclass.RestoreGate + " yourself"
		}
		return text, ""
	}
	if unread := e.inventory.State().Unread("", state.Node); unread != nil && apierrors.IsForbidden(unread) {
		return "no preview is available, because you may not list nodes", ""
	}

	request, err := placement.FromPod(&pod)
	if err != nil {
		return "could not determine where it can be scheduled: " + err.Error(), ""
	}
	summary, previewed := e.describePending(request)
	if !previewed {
		return summary, ""
	}
	return summary, output.ShellWords("kubectl", "get", "pod", pod.Name, "-n", pod.Namespace, "-o", "yaml") + " | affinityctl preview -f - --explain"
}

// describePending summarizes the placement preview of an unscheduled Pod or Machine, and reports whether the
// preview could be made.
func (e *explainer) describePending(request *placement.Request) (summary string, previewed bool) {
	p, err := e.preview(request)
	if err != nil {
		return "could not determine where it can be scheduled: " + err.Error(), false
	}

	text := fmt.Sprintf("waiting for a node: %s, %d of %d nodes", p.Verdict, len(p.Candidates), p.Total)
	if p.Shortfall != nil {
		text += ", " + p.Shortfall.Short() + " short"
	}
	if reasons := p.Aggregate(); reasons != "" {
		text += "; " + reasons
	}
	for _, unknown := range p.Unknown() {
		text += "; " + unknown
	}
	return text, true
}

// preview loads the cluster's placement state and previews a request.
func (e *explainer) preview(request *placement.Request) (*placement.Preview, error) {
	st := e.inventory.State()
	needed := []schema.GroupKind{state.Node} // the kinds without which the preview fails

	// The State of a snapshot has everything. That of a cluster may have only the Pods of one namespace, so read
	// the whole cluster into a new State.
	if cluster := e.inventory.Cluster; cluster != nil {
		st = state.New(state.Options{})
		needed = state.Placing() // Nodes, Pods, quotas and so on
		optional := state.Storage(st.Options())
		if err := cluster.List(e.ctx, st, corev1.NamespaceAll, slices.Concat(needed, optional)...); err != nil {
			return nil, err
		}
	}

	if missing := st.Unread(corev1.NamespaceAll, needed...); missing != nil {
		return nil, missing
	}
	return st.Placement().Preview(request, placement.Options{}), nil
}

// explainMachine adds a note that names a Machine's node, or explains why it has none. There is no
// verdict, because classes apply only to Pods.
func (e *explainer) explainMachine(report *Report, ref source.ObjectRef, object []byte) error {
	requests, _, err := placement.FromObject(object, placement.Copies{})
	if err != nil {
		return exit.Unavailable(err)
	}

	machine := requests[0] // a Machine yields exactly one request

	// Preview even a Machine that has a node, to suggest the preview command only if it would work.
	summary, previewed := e.describePending(machine)
	flag := "--explain"
	if node := machine.NodeName; node != "" {
		summary = "it is on node " + node
		flag = "--elsewhere"
	}
	if previewed {
		summary += "; see " + output.ShellWords("affinityctl", "preview", ref.String(), "-n", e.inventory.Namespace(), flag)
	}
	report.Notes = append(report.Notes, fmt.Sprintf("%s is not a Pod, and classes apply only to Pods; %s", ref, summary))
	return nil
}

// describePlacement summarizes the placement record of a Pod, if there is one, and returns a command
// that shows more detail.
func (e *explainer) describePlacement(pod *lineage.Object) (summary, next string) {
	if e.inventory.Cluster == nil {
		return "", "" // the server's records are not read from files
	}

	records, err := e.inventory.Cluster.PlacementRecords(e.ctx, pod.Namespace)
	if err != nil {
		return "", "" // the report is complete without the record
	}
	at := slices.IndexFunc(records, func(r placement.Record) bool { return r.UID == string(pod.UID) })
	if at < 0 {
		return "", ""
	}

	r := &records[at]
	text := fmt.Sprintf("on %s at %s, binary affinity %s", r.Node, r.At, r.Outcome)
	if r.Outside {
		text += ", outside class " + r.Class
	}
	return text, output.ShellWords("affinityctl", "placements", pod.Name, "-n", pod.Namespace)
}

// describeGates names scheduling gates, each once.
func describeGates(gates []corev1.PodSchedulingGate) string {
	names := output.MapSlice(gates, func(gate corev1.PodSchedulingGate) string { return gate.Name })
	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 1 {
		return "the scheduling gate " + names[0]
	}
	return "the scheduling gates " + strings.Join(names, ", ")
}
