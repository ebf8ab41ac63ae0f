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
// if the check is off.
func (r *Reads) Neighbours(d *Description) (*Neighbours, error) {
	required := d.RequiredTags()
	if r.from.State == nil || required.Empty() {
		return nil, nil
	}
	if r.from.RecordedNeighbours != nil { // a recorded review is being replayed
		return r.from.RecordedNeighbours, nil
	}

	pod, err := placement.FromPodBounded(placementPod(d.Request, required))
	if err != nil {
		return nil, err
	}

	var constraint *placement.Constraint
	synced := sources.ReadState(r.from.State, r.ctx.Done(), r.namespace, func(s *placement.Snapshot) {
		constraint = s.Constrain(pod)
	})

	// Repeat the check on current data in three cases:
	//   - The cache is not synced, so there is no result yet.
	//   - The result is a denial, which is never based on a cache.
	//   - The Pod has spec.nodeName, so no scheduler checks it later.
	if !synced || constraint.Broken() || d.Pod.Spec.NodeName != "" {
		constraint, err = constrainLive(r.ctx, r.from.State, r.namespace, pod)
		if err != nil {
			return nil, err
		}
	}
	if constraint.Cut { // the check reached its work limit
		return nil, placement.ErrTooMuch
	}

	found := neighboursIn(constraint)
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

	// Unlike in Neighbours, no live read follows if the cache is not synced.
	sources.ReadState(r.from.State, r.ctx.Done(), r.namespace, func(s *placement.Snapshot) { tags = s.Constrain(pod).FirstOfGroup })
	return tags
}

// constrainLive evaluates the requirement on data that is no older than the call.
func constrainLive(ctx context.Context, state sources.State, namespace string, pod *placement.Request) (*placement.Constraint, error) {
	// A watched cache is enough if it catches up in time.
	if watched, ok := state.(sources.Following); ok {
		var constraint *placement.Constraint
		caughtUp := watched.ReadSince(ctx, namespace, func(s *placement.Snapshot) { constraint = s.Constrain(pod) })
		if caughtUp {
			return constraint, nil
		}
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
	meta := &r.Pod.Metadata
	spec := &r.Pod.Spec
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: r.Namespace, Name: meta.Name, GenerateName: meta.GenerateName, UID: meta.UID,
			Labels: meta.Labels, Annotations: map[string]string{binaryaffinity.Annotation: value.String()},
		},
		Spec: corev1.PodSpec{NodeName: spec.NodeName, NodeSelector: spec.NodeSelector, Tolerations: spec.Tolerations},
	}

	if spec.NodeName != "" { // such a Pod bypasses cordons and taints
		pod.Spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	if spec.Affinity != nil && spec.Affinity.NodeAffinity != nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: spec.Affinity.NodeAffinity.Required,
		}}
	}
	return pod
}

// neighboursIn summarizes the result of the check.
func neighboursIn(constraint *placement.Constraint) *Neighbours {
	// Before counts the nodes that are left before binary affinity is applied.
	found := &Neighbours{Broken: constraint.Broken(), Nodes: constraint.Before, FirstOfGroup: constraint.FirstOfGroup}
	if found.Broken {
		// Use the wording of a preview, with binary affinity as its only stage.
		preview := &placement.Preview{Stages: []placement.Stage{{Name: binaryaffinity.Stage, Dropped: constraint.Refused()}}}
		found.Refused = preview.Aggregate()
	}
	return found
}
