package depends

import (
	"cmp"
	"context"
	"errors"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// Options select the object.
type Options struct {
	Object          source.ObjectRef
	SchedulerConfig string // file with a KubeSchedulerConfiguration; optional
}

// Run finds the Pods that must run next to the Pods of an object, and reports whether each could be
// scheduled again without them.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	scheduler, err := src.ReadScheduler(o.SchedulerConfig)
	if err != nil {
		return nil, err
	}

	load := loadCluster
	if len(src.Files) > 0 {
		load = loadSnapshot
	}
	in, err := load(ctx, src, o.Object)
	if err != nil {
		return nil, err
	}

	scheduled := slices.DeleteFunc(state.Objects[*corev1.Pod](in.state, state.Pod), func(p *corev1.Pod) bool { return p.Spec.NodeName == "" })
	objectPods, err := in.podsOf(scheduled)
	if err != nil {
		return nil, err
	}

	report := &Report{Object: describe.NameOf(in.object), Pods: len(objectPods), Dependents: []Dependent{}}
	report.findDependents(in.state.Placement(), scheduled, objectPods, scheduler)
	return report, nil
}

// input is the object, and what is needed to find its Pods and to place the others.
type input struct {
	object     *lineage.Object
	state      *state.State
	namespaces []string // those that can hold Pods of the object
	trace      func(*lineage.Object) *describe.OwnerChain
}

func loadCluster(ctx context.Context, src *source.Source, ref source.ObjectRef) (*input, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	found, err := cluster.GetObject(ctx, ref)
	if err != nil {
		return nil, err
	}

	in := &input{object: found.Object}
	in.state, err = src.Load(ctx, state.Options{Whole: []schema.GroupKind{state.Pod}}, state.Placing()...)
	if err != nil {
		return nil, err
	}

	reads, err := cluster.NewLineageReader(nil) // there is no HelmRelease cache, so releases are read live
	if err != nil {
		return nil, err
	}
	in.trace = func(from *lineage.Object) *describe.OwnerChain { return describe.TraceOwners(ctx, reads, from) }

	// podsOf matches a Node or a Pod by name, and needs the namespaces only for other kinds.
	if in.object.GroupKind != state.Node && in.object.GroupKind != state.Pod {
		namespaces, listErrors := describe.TargetNamespaces(ctx, cluster, reads, in.object)
		if len(listErrors) > 0 {
			return nil, listErrors[0] // a namespace with Pods of the object may be missing
		}
		in.namespaces = namespaces
	}
	return in, nil
}

func loadSnapshot(ctx context.Context, src *source.Source, ref source.ObjectRef) (*input, error) {
	snapshot, err := src.LoadSnapshot()
	if err != nil {
		return nil, err
	}
	if missing := snapshot.State.Unread("", state.Node, state.Pod); missing != nil {
		return nil, missing
	}
	found, err := snapshot.GetObject(ref, cmp.Or(*src.Namespace, corev1.NamespaceDefault))
	if err != nil {
		return nil, err
	}

	// A release can deploy into another namespace. Include the targets of all releases, because podsOf traces each Pod.
	in := &input{object: found.Object, namespaces: []string{found.Object.Namespace}}
	for _, release := range snapshot.State.Releases().All() {
		in.namespaces = append(in.namespaces, release.Release.TargetNamespace)
	}
	in.trace = func(from *lineage.Object) *describe.OwnerChain {
		return describe.NewOwnerChain(from, lineage.Trace(ctx, from, snapshot))
	}
	in.state, err = snapshot.NewState(state.Options{Whole: []schema.GroupKind{state.Pod}})
	return in, err
}

// podsOf returns the Pods of the object:
//
//   - for a Node, the Pods on it
//   - for a Pod, that Pod
//   - for any other kind, the Pods whose lineage (their chain of owners) includes the object
//
// It fails if a lineage cannot be determined, because that Pod might belong to the object.
func (in *input) podsOf(all []*corev1.Pod) ([]*corev1.Pod, error) {
	object := in.object
	isClusterScoped := object.Namespace == ""
	var found []*corev1.Pod
	for _, pod := range all {
		switch {
		case object.GroupKind == state.Node:
			if pod.Spec.NodeName == object.Name {
				found = append(found, pod)
			}
		case object.GroupKind == state.Pod:
			if pod.Namespace == object.Namespace && pod.Name == object.Name {
				found = append(found, pod)
			}
		case isClusterScoped || slices.Contains(in.namespaces, pod.Namespace):
			trace := in.trace(lineage.FromMeta(state.Pod, pod))
			if describe.PassesThrough(trace, object) {
				found = append(found, pod)
			} else if trace.Outcome == "Unknown" {
				return nil, exit.Unavailable(errors.New("could not determine the lineage of Pod " + client.ObjectKeyFromObject(pod).String() + ": " + trace.Why))
			}
		}
	}
	return found, nil
}

// findDependents adds each Pod whose required affinity matches one of objectPods, and previews it
// with objectPods removed.
func (r *Report) findDependents(s *placement.Snapshot, all, objectPods []*corev1.Pod, scheduler *placement.Scheduler) {
	// If the object is a Node, the previews below also exclude it as a candidate. With "", Drain only removes Pods.
	node := ""
	if r.Object.Kind == state.Node.Kind && r.Object.Group == "" {
		node = r.Object.Name
	}
	gone := make([]types.NamespacedName, len(objectPods), len(objectPods)+1) // the last slot is for the dependent Pod
	for i, pod := range objectPods {
		gone[i] = client.ObjectKeyFromObject(pod)
	}

	for _, pod := range all {
		if slices.Contains(objectPods, pod) {
			continue
		}
		unscheduled := pod.DeepCopy()
		unscheduled.Spec.NodeName = ""
		request, err := placement.FromPod(unscheduled)
		if err != nil {
			r.Notes = append(r.Notes, "not evaluated: "+err.Error())
			continue
		}

		var requires []string // the Pod's requirements that match one of objectPods
		for _, other := range objectPods {
			requires = append(requires, s.Requires(request, other)...)
		}
		if len(requires) == 0 {
			continue
		}
		slices.Sort(requires)

		// Preview the Pod as if it were scheduled again without the object's Pods.
		// Drain returns a view and does not change s. The Pod itself is removed too, to free its own resources.
		drained := s.Drain(node, append(gone, client.ObjectKeyFromObject(pod)))
		drained.Scheduler = scheduler
		preview := drained.Preview(request, placement.Options{})
		r.Dependents = append(r.Dependents, Dependent{
			Namespace: pod.Namespace,
			Pod:       pod.Name,
			Node:      pod.Spec.NodeName,
			Requires:  slices.Compact(requires),
			Without:   preview.Verdict,
			Why:       preview.Reasons(),
			Unknown:   preview.Unknown(),
		})
	}
}
