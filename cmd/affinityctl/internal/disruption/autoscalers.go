package disruption

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds the replacements whose requests a Vertical Pod Autoscaler would raise on admission.

// autoscaler holds the fields of a VerticalPodAutoscaler.
type autoscaler struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Spec     struct {
		TargetRef    autoscalingv1.CrossVersionObjectReference `json:"targetRef"`
		UpdatePolicy struct {
			UpdateMode string `json:"updateMode"`
		} `json:"updatePolicy"`
	} `json:"spec"`
	Status struct {
		Recommendation struct {
			Containers []struct {
				Name   string              `json:"containerName"`
				Target corev1.ResourceList `json:"target"`
			} `json:"containerRecommendations"`
		} `json:"recommendation"`
	} `json:"status"`
}

// autoscalerSet holds the autoscalers that change new Pods, by namespace.
type autoscalerSet struct {
	byNamespace map[string][]autoscaler
	err         error // why some may be missing
}

// readAutoscalers reads the VerticalPodAutoscalers from the snapshot or the cluster. A failure is recorded
// in the result, because it only makes some predictions uncertain.
func readAutoscalers(ctx context.Context, src *source.Source, snapshot *source.SnapshotOwners) *autoscalerSet {
	set := &autoscalerSet{byNamespace: map[string][]autoscaler{}}
	add := func(d *manifest.Document) {
		var a autoscaler
		if err := kjson.UnmarshalCaseSensitivePreserveInts(d.JSON, &a); err != nil {
			set.err = err
		} else if a.Spec.UpdatePolicy.UpdateMode != "Off" {
			set.byNamespace[d.Object.Namespace] = append(set.byNamespace[d.Object.Namespace], a)
		}
	}

	if len(src.Files) > 0 {
		documents := snapshot.Find(func(o *lineage.Object) bool { return o.GroupKind == source.VerticalAutoscaler })
		for _, d := range documents {
			add(d)
		}
		return set
	}

	cluster, err := src.Connect()
	if err == nil {
		err = cluster.Objects().List(ctx, source.VerticalAutoscaler, "", func(d *manifest.Document) error {
			add(d)
			return nil // a malformed autoscaler does not end the list
		})
	}
	set.err = cmp.Or(err, set.err)
	return set
}

// doubtAbout names what may give the replacement of an evicted Pod larger requests, or returns "".
func (s *autoscalerSet) doubtAbout(evicted, replacement *corev1.Pod) string {
	// The autoscaler's admission webhook sets this annotation on the Pods that it manages.
	if s.err != nil && metav1.HasAnnotation(evicted.ObjectMeta, "vpaObservedContainers") {
		return "the requests that its VerticalPodAutoscaler would set, which could not be read"
	}

	// An autoscaler targets the Pod's controller, or the Deployment above it. A key is zero if there is no such owner.
	direct, _ := ControllerKey(evicted)
	deployment, _ := DeploymentOf(direct)
	for _, a := range s.byNamespace[evicted.Namespace] {
		isTarget := func(key Key) bool {
			return key.Kind == a.Spec.TargetRef.Kind && key.Name == a.Spec.TargetRef.Name
		}
		if (isTarget(direct) || isTarget(deployment)) && a.raises(replacement) {
			return fmt.Sprintf("the larger requests that VerticalPodAutoscaler %s recommends", a.Metadata.Name)
		}
	}
	return ""
}

// raises reports whether the autoscaler recommends more of a resource than a container of the Pod requests.
func (a *autoscaler) raises(pod *corev1.Pod) bool {
	for _, recommended := range a.Status.Recommendation.Containers {
		at := slices.IndexFunc(pod.Spec.Containers, func(c corev1.Container) bool { return c.Name == recommended.Name })
		if at < 0 {
			continue
		}

		requests := pod.Spec.Containers[at].Resources.Requests
		for name, target := range recommended.Target {
			// Comparing a huge quantity is very slow, so assume that it is the larger one.
			if placement.IsHugeQuantity(&target) || target.Cmp(requests[name]) > 0 {
				return true
			}
		}
	}
	return false
}
