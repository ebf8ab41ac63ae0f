package gather

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/webhook/internal/sources"
)

// This file compares the required binary affinity tags of a Pod with the Pods that already run.

// Neighbours is the result of checking a Pod's required tags against the scheduled Pods.
type Neighbours struct {
	Broken       bool     `json:"broken"`                 // no node satisfies the requirement
	Nodes        int      `json:"nodes"`                  // nodes that match the Pod's node constraints
	Refused      string   `json:"refused,omitempty"`      // why those nodes were rejected
	FirstOfGroup []string `json:"firstOfGroup,omitempty"` // required tags that only the Pod itself has
}

// Neighbours checks the Pod's required tags. It reads nothing and returns nil if the Pod requires none, or
// if the check is off. It reads live if the cache is not ready or leaves the Pod no node. It always reads
// live for a Pod with spec.nodeName, because no scheduler checks that Pod later.
func (r *Reads) Neighbours(d *Description) (*Neighbours, error) {
	required := d.RequiredTags()
	if r.from.State == nil || required.Empty() {
		return nil, nil
	}
	if r.from.RecordedNeighbours != nil {
		return r.from.RecordedNeighbours, nil
	}
	pod, err := placement.FromPodBounded(placementPod(d.Request, required))
	if err != nil {
		return nil, err
	}
	var now *placement.Constraint
	synced := sources.ReadState(r.from.State, r.ctx.Done(), r.namespace, func(s *placement.Snapshot) { now = s.Constrain(pod) })
	if !synced || now.Broken() || d.Pod.Spec.NodeName != "" {
		now, err = constrainLive(r.ctx, r.from.State, r.namespace, pod)
		if err != nil {
			return nil, err
		}
	}
	if now.Cut {
		return nil, placement.ErrTooMuch
	}
	found := neighboursIn(now)
	if recorder := RecorderOf(r.ctx); recorder != nil {
		recorder.Neighbours(found)
	}
	return found, nil
}

// FirstOfGroup returns the tags that a template requires and that only its own Pods have. Its first Pod
// can then never be scheduled. It uses cached data only.
func (r *Reads) FirstOfGroup(d *Description) (tags []string) {
	required := d.RequiredTags()
	if r.from.State == nil || len(required.RequireWith) == 0 {
		return nil
	}
	pod, err := placement.FromPodBounded(placementPod(d.Request, required))
	if err != nil {
		return nil
	}
	sources.ReadState(r.from.State, r.ctx.Done(), r.namespace, func(s *placement.Snapshot) { tags = s.Constrain(pod).FirstOfGroup })
	return tags
}

// constrainLive evaluates the requirement on data that is no older than the call.
func constrainLive(ctx context.Context, state sources.State, namespace string, pod *placement.Request) (*placement.Constraint, error) {
	var now *placement.Constraint
	if s, ok := state.(sources.Following); ok && s.ReadSince(ctx, namespace, func(s *placement.Snapshot) { now = s.Constrain(pod) }) {
		return now, nil
	}
	live, err := state.Live(ctx, namespace)
	if err != nil {
		return nil, err
	}
	return live.Constrain(pod), nil
}

// placementPod returns a Pod with only the fields that select nodes, and the given binary-affinity
// value.
func placementPod(r *Request, value binaryaffinity.Value) *corev1.Pod {
	meta, spec := &r.Pod.Metadata, &r.Pod.Spec
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: r.Namespace, Name: meta.Name, GenerateName: meta.GenerateName, UID: meta.UID,
		Labels: meta.Labels, Annotations: map[string]string{binaryaffinity.Annotation: value.String()},
	}}
	pod.Spec.NodeName, pod.Spec.NodeSelector, pod.Spec.Tolerations = spec.NodeName, spec.NodeSelector, spec.Tolerations
	if spec.NodeName != "" { // such a Pod bypasses cordons and taints
		pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	if a := spec.Affinity; a != nil && a.NodeAffinity != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: a.NodeAffinity.Required,
		}}
	}
	return pod
}

func neighboursIn(now *placement.Constraint) *Neighbours {
	n := &Neighbours{Broken: now.Broken(), Nodes: now.Before, FirstOfGroup: now.FirstOfGroup}
	if n.Broken {
		last := &placement.Preview{Stages: []placement.Stage{{Name: binaryaffinity.Stage, Dropped: now.Refused()}}}
		n.Refused = last.Aggregate()
	}
	return n
}
