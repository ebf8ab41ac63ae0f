package change

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	jsonpatch "github.com/evanphx/json-patch/v5"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file treats the minimum of an autoscaler as a scale-up of its target, because the autoscaler applies it at once.

var (
	horizontalAutoscaler = schema.GroupKind{Group: autoscalingv1.GroupName, Kind: "HorizontalPodAutoscaler"}
	kedaScaledObject     = schema.GroupKind{Group: "keda.sh", Kind: "ScaledObject"}
)

// Autoscaler is a HorizontalPodAutoscaler, or a ScaledObject of KEDA.
type Autoscaler struct {
	object  *lineage.Object
	target  *lineage.Object // has only the kind, namespace and name
	minimum int
}

// ReadAutoscaler returns nil for an object of another kind.
func ReadAutoscaler(d *manifest.Document) (*Autoscaler, error) {
	kind := d.Object.GroupKind
	if kind != horizontalAutoscaler && kind != kedaScaledObject {
		return nil, nil
	}

	// These fields are the same in all API versions.
	var object struct {
		Spec struct {
			ScaleTargetRef               autoscalingv1.CrossVersionObjectReference
			MinReplicas, MinReplicaCount int32
		}
	}
	if err := json.Unmarshal(d.JSON, &object); err != nil {
		return nil, d.WrapError(err)
	}

	// KEDA's default target is a Deployment.
	ref := object.Spec.ScaleTargetRef
	targetKind := schema.FromAPIVersionAndKind(cmp.Or(ref.APIVersion, appsv1.SchemeGroupVersion.String()), cmp.Or(ref.Kind, "Deployment"))
	return &Autoscaler{
		object:  d.Object,
		target:  &lineage.Object{GroupKind: targetKind.GroupKind(), Namespace: d.Object.Namespace, Name: ref.Name},
		minimum: int(max(object.Spec.MinReplicas, object.Spec.MinReplicaCount)),
	}, nil
}

// Scale returns the replicas that an object has once the autoscaler has applied its minimum.
func (a *Autoscaler) Scale(object *lineage.Object, replicas int) int {
	isPaused := replicas == 0 && a.object.GroupKind == horizontalAutoscaler // unlike KEDA, it leaves such a target alone
	if !isSameObject(object, a.target) || isPaused {
		return replicas
	}
	return max(replicas, a.minimum)
}

// addScaledTargets adds to c.applications the stored objects that its autoscalers scale up.
func (c *Change) addScaledTargets(ctx context.Context, in *source.Inventory) {
	for _, a := range c.autoscalers {
		if c.applies(a.target) {
			continue
		}

		target, err := in.Evaluator.Objects().Get(ctx, a.target.GroupKind, a.target.Namespace, a.target.Name)
		switch {
		case err != nil:
			in.Note(fmt.Sprintf("the minimum of %s is not evaluated: %v", a.object, err))
		case target == nil && in.HasPodsOf(ctx, in.Evaluator, a.target):
			in.Note(fmt.Sprintf("the minimum of %s is not evaluated, because %s was not read", a.object, a.target))
		case target == nil || a.Scale(target.Object, replicasOf(target)) == replicasOf(target):
		case workload.Path(a.target.GroupKind) == "":
			in.Note(fmt.Sprintf("%s may add Pods to %s, which is not evaluated", a.object, a.target))
		default:
			c.applications = append(c.applications, *target)
		}
	}
}

// scaleUp raises the replicas of a merged document to the minimum of its autoscalers, in place.
func (c *Change) scaleUp(d *manifest.Document) {
	for _, a := range c.autoscalers {
		if replicas := replicasOf(d); a.Scale(d.Object, replicas) > replicas {
			d.JSON, _ = jsonpatch.MergePatch(d.JSON, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, a.minimum)) // both are valid JSON
		}
	}
}

// replicasOf returns spec.replicas, whose default is 1.
func replicasOf(d *manifest.Document) int {
	var object struct{ Spec struct{ Replicas *int } }
	_ = json.Unmarshal(d.JSON, &object) // the scan reports an invalid workload
	return *cmp.Or(object.Spec.Replicas, new(1))
}
