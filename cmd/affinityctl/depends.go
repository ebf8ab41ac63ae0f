package main

import (
	"context"
	"errors"
	"slices"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// dependsOptions select the object.
type dependsOptions struct {
	object    named
	scheduler string // file with a KubeSchedulerConfiguration; optional
}

// dependsCommand holds the parsed flags.
type dependsCommand struct {
	commonFlags
	dependsOptions
}

func (o *dependsCommand) run(cmd *cobra.Command, object named) error {
	o.object = object
	report, err := runDepends(cmd.Context(), o.sourceFor(cmd), o.dependsOptions)
	if err != nil {
		return err
	}
	return o.tell(cmd, report, slices.ContainsFunc(report.Dependents, func(d dependent) bool { return d.Without != placement.Fits }))
}

func newDepends() *cobra.Command {
	o := &dependsCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "depends KIND/NAME | KIND NAME",
		Short: "Show whose Pods require to be with those of an object, and could not come back without",
		Long: `Show the Pods that require to be with a Pod, with one of a workload, a release or whatever
else has Pods, or with one on a node: by require_with_tag or by required Pod affinity. Of
each it is said whether it would find a node if it had to start anew while these Pods, and
the node, were gone. What becomes of the Pods of the node itself, affinityctl drain says.

It reads nodes, and Pods of all namespaces, with your own rights. Nothing is written.

Exit codes: 0 each would find a node, or there is none, 1 one would not, or it could not be
told, or there is no such object, 2 the question was bad, 4 the cluster could not be read.`,
		Example: `  # who cannot do without the cache
  affinityctl depends deployment/cache -n shop

  # who cannot do without what runs on a node
  affinityctl depends node/node-a`,
		ValidArgsFunction: o.objects(),
		RunE:              about(o.run),
	}
	schedulerFlag(cmd.Flags(), &o.scheduler)
	o.bind(cmd, "namespace of the object")
	return cmd
}

// runDepends finds the Pods that require the Pods of an object as neighbours, and whether each could
// be scheduled again without them.
func runDepends(ctx context.Context, src *source, o dependsOptions) (*dependence, error) {
	scheduler, err := src.scheduler(o.scheduler)
	if err != nil {
		return nil, err
	}
	cluster, err := src.connect()
	if err != nil {
		return nil, err
	}
	found, err := cluster.find(ctx, o.object)
	if err != nil {
		return nil, err
	}
	read, err := src.state(ctx, state.Options{Whole: []schema.GroupKind{state.Pod}}, state.Placing()...)
	if err != nil {
		return nil, err
	}
	of := found.Object
	all := slices.DeleteFunc(state.Objects[*corev1.Pod](read, state.Pod), func(p *corev1.Pod) bool { return p.Spec.NodeName == "" })
	theirs, err := podsOf(ctx, cluster, of, all)
	if err != nil {
		return nil, err
	}
	report := &dependence{Object: nameObject(of), Pods: len(theirs), Dependents: []dependent{}}
	report.find(read.Placement(), all, theirs, scheduler)
	return report, nil
}

// podsOf are the Pods on a node, the Pod itself, or those whose lineage passes through the
// object. One whose lineage cannot be read may be among them: then there is no answer.
func podsOf(ctx context.Context, cluster *cluster, of *lineage.Object, all []*corev1.Pod) ([]*corev1.Pod, error) {
	reads, err := cluster.lineage(nil)
	if err != nil {
		return nil, err
	}
	var spaces []string
	if of.GroupKind != state.Node && of.GroupKind != state.Pod {
		var unlisted []error
		if spaces, unlisted = spacesOf(ctx, cluster, reads, of); len(unlisted) > 0 {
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
			way := wayUp(ctx, reads, lineage.FromMeta(state.Pod, pod))
			if passes(way, of) {
				found = append(found, pod)
			} else if way.Outcome == "Unknown" {
				return nil, unread(errors.New("could not tell whose Pod " + client.ObjectKeyFromObject(pod).String() + " is: " + way.Why))
			}
		}
	}
	return found, nil
}

// find asks of every other Pod what it requires of theirs, and where it would go without.
func (d *dependence) find(s *placement.Snapshot, all, theirs []*corev1.Pod, scheduler *placement.Scheduler) {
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
			d.Notes = append(d.Notes, "not looked at: "+err.Error())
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
		d.Dependents = append(d.Dependents, dependent{Namespace: pod.Namespace, Pod: pod.Name, Node: pod.Spec.NodeName,
			Requires: slices.Compact(requires), Without: p.Verdict, Why: p.Reasons(), Unknown: p.Unknown()})
	}
}
