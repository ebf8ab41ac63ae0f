package depends

import (
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// Options select the object.
type Options struct {
	Object          source.ObjectRef
	SchedulerConfig string // file with a KubeSchedulerConfiguration; optional
}

// Run finds the Pods that require the Pods of an object as neighbours, and whether each could
// be scheduled again without them.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	scheduler, err := src.ReadScheduler(o.SchedulerConfig)
	if err != nil {
		return nil, err
	}
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	found, err := cluster.GetObject(ctx, o.Object)
	if err != nil {
		return nil, err
	}
	read, err := src.Load(ctx, state.Options{Whole: []schema.GroupKind{state.Pod}}, state.Placing()...)
	if err != nil {
		return nil, err
	}
	of := found.Object
	all := slices.DeleteFunc(state.Objects[*corev1.Pod](read, state.Pod), func(p *corev1.Pod) bool { return p.Spec.NodeName == "" })
	theirs, err := podsOf(ctx, cluster, of, all)
	if err != nil {
		return nil, err
	}
	report := &Report{Object: lineagecmd.NameOf(of), Pods: len(theirs), Dependents: []Dependent{}}
	report.findDependents(read.Placement(), all, theirs, scheduler)
	return report, nil
}

// podsOf are the Pods on a node, the Pod itself, or those whose lineage passes through the
// object. One whose lineage cannot be read may be among them: then there is no answer.
func podsOf(ctx context.Context, cluster *source.Cluster, of *lineage.Object, all []*corev1.Pod) ([]*corev1.Pod, error) {
	reads, err := cluster.NewLineageReader(nil)
	if err != nil {
		return nil, err
	}
	var spaces []string
	if of.GroupKind != state.Node && of.GroupKind != state.Pod {
		var unlisted []error
		if spaces, unlisted = lineagecmd.TargetNamespaces(ctx, cluster, reads, of); len(unlisted) > 0 {
			return nil, unlisted[0]
		}
	}
	var found []*corev1.Pod
	for _, pod := range all {
		switch {
		case of.GroupKind == state.Node:
			if pod.Spec.NodeName == of.Name {
				found = append(found, pod)
			}
		case of.GroupKind == state.Pod:
			if pod.UID == of.UID {
				found = append(found, pod)
			}
		case of.Namespace == "" || slices.Contains(spaces, pod.Namespace):
			way := lineagecmd.Trace(ctx, reads, lineage.FromMeta(state.Pod, pod))
			if lineagecmd.PassesThrough(way, of) {
				found = append(found, pod)
			} else if way.Outcome == "Unknown" {
				return nil, exit.Unavailable(errors.New("could not determine the lineage of Pod " + client.ObjectKeyFromObject(pod).String() + ": " + way.Why))
			}
		}
	}
	return found, nil
}

// findDependents asks of every other Pod what it requires of theirs, and where it would go without.
func (d *Report) findDependents(s *placement.Snapshot, all, theirs []*corev1.Pod, scheduler *placement.Scheduler) {
	node := ""
	if d.Object.Kind == state.Node.Kind && d.Object.Group == "" {
		node = d.Object.Name
	}
	gone := make([]types.NamespacedName, len(theirs), len(theirs)+1)
	for i, pod := range theirs {
		gone[i] = client.ObjectKeyFromObject(pod)
	}
	for _, pod := range all {
		if slices.Contains(theirs, pod) {
			continue
		}
		anew := pod.DeepCopy()
		anew.Spec.NodeName = ""
		request, err := placement.FromPod(anew)
		if err != nil { // which kube-scheduler places as little, whoever is there
			d.Notes = append(d.Notes, "not evaluated: "+err.Error())
			continue
		}
		var requires []string
		for _, other := range theirs {
			requires = append(requires, s.Requires(request, other)...)
		}
		if len(requires) == 0 {
			continue
		}
		slices.Sort(requires)
		drained := s.Drain(node, append(gone, client.ObjectKeyFromObject(pod)))
		drained.Scheduler = scheduler
		p := drained.Preview(request, placement.Options{})
		d.Dependents = append(d.Dependents, Dependent{Namespace: pod.Namespace, Pod: pod.Name, Node: pod.Spec.NodeName,
			Requires: slices.Compact(requires), Without: p.Verdict, Why: p.Reasons(), Unknown: p.Unknown()})
	}
}
