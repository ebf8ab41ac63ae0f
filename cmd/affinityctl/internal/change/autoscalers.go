package change

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	jsonpatch "github.com/evanphx/json-patch/v5"
	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file treats the minimum of an autoscaler as a scale-up of its target, because the autoscaler applies it at once.
// That holds for an autoscaler in the change, and for a stored one whose target gets fewer replicas.

var kedaScaledObject = schema.GroupKind{Group: "keda.sh", Kind: "ScaledObject"}

// autoscaler is a HorizontalPodAutoscaler, or a ScaledObject of KEDA.
type autoscaler struct {
	object  *lineage.Object
	target  *lineage.Object // has only the kind, namespace and name
	minimum int
	// wakesTarget is true if the minimum also applies to a target without replicas, which otherwise counts as paused.
	wakesTarget bool
}

// readAutoscaler returns nil for an object of another kind.
func readAutoscaler(d *manifest.Document) (*autoscaler, error) {
	kind := d.Object.GroupKind
	if kind != source.HorizontalAutoscaler && kind != kedaScaledObject {
		return nil, nil
	}

	// These fields are the same in all API versions.
	var object struct {
		Spec struct {
			ScaleTargetRef               autoscalingv1.CrossVersionObjectReference
			MinReplicas, MinReplicaCount int32
		}
		Status struct{ Conditions []controllerfields.Condition }
	}
	if err := json.Unmarshal(d.JSON, &object); err != nil {
		return nil, d.WrapError(err)
	}

	// KEDA's default target is a Deployment.
	ref := object.Spec.ScaleTargetRef
	targetKind := schema.FromAPIVersionAndKind(cmp.Or(ref.APIVersion, appsv1.SchemeGroupVersion.String()), cmp.Or(ref.Kind, "Deployment"))
	a := &autoscaler{
		object:  d.Object,
		target:  &lineage.Object{GroupKind: targetKind.GroupKind(), Namespace: d.Object.Namespace, Name: ref.Name},
		minimum: int(max(object.Spec.MinReplicas, object.Spec.MinReplicaCount)),
	}

	hasScaledToZero := slices.ContainsFunc(object.Status.Conditions, func(c controllerfields.Condition) bool {
		return c.Type == string(autoscalingv2.ScaledToZero) && c.Status == string(corev1.ConditionTrue)
	})
	// KEDA gives its HorizontalPodAutoscaler the minimum 1 also if that of the ScaledObject is 0.
	hasKEDAMinimum := a.scaledObjectName() != "" && a.minimum > 1
	a.wakesTarget = kind == kedaScaledObject || hasKEDAMinimum || hasScaledToZero
	return a, nil
}

// scaledObjectName returns the name of the ScaledObject for which KEDA has created a HorizontalPodAutoscaler, or "".
func (a *autoscaler) scaledObjectName() string {
	for _, owner := range a.object.Owners {
		if schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind() == kedaScaledObject {
			return owner.Name
		}
	}
	return ""
}

// replaces reports whether applying an autoscaler overwrites a stored one of the same namespace.
func (a *autoscaler) replaces(stored *autoscaler) bool {
	if a.object.GroupKind == kedaScaledObject {
		return a.object.Name == stored.scaledObjectName()
	}
	return a.object.Name == stored.object.Name
}

// Autoscalers holds the autoscalers that exist after a change: those that it applies, and the other stored ones.
type Autoscalers struct {
	// Stored has the stored HorizontalPodAutoscalers. KEDA creates one for each active ScaledObject.
	Stored inventory.Objects

	applied     []*autoscaler
	byNamespace map[string]namespaceAutoscalers
}

type namespaceAutoscalers struct {
	all []*autoscaler
	err error // why the stored ones are missing
}

// Add records a document of the change, and reports whether it is an autoscaler. Call it before the other methods.
func (s *Autoscalers) Add(d *manifest.Document) (bool, error) {
	a, err := readAutoscaler(d)
	if a != nil {
		s.applied = append(s.applied, a)
	}
	return a != nil, err
}

// in returns the autoscalers of a namespace. It lists the stored ones on first use.
func (s *Autoscalers) in(ctx context.Context, namespace string) namespaceAutoscalers {
	if cached, isCached := s.byNamespace[namespace]; isCached {
		return cached
	}

	var found namespaceAutoscalers
	found.all = slices.DeleteFunc(slices.Clone(s.applied), func(a *autoscaler) bool { return a.object.Namespace != namespace })
	found.err = s.Stored.List(ctx, source.HorizontalAutoscaler, namespace, func(d *manifest.Document) error {
		stored, err := readAutoscaler(d)
		if err != nil {
			return err
		}

		at := slices.IndexFunc(found.all, func(a *autoscaler) bool { return a.replaces(stored) })
		if at < 0 {
			found.all = append(found.all, stored)
		} else if stored.wakesTarget { // an apply keeps the status
			found.all[at].wakesTarget = true
		}
		return nil
	})

	if s.byNamespace == nil {
		s.byNamespace = map[string]namespaceAutoscalers{}
	}
	s.byNamespace[namespace] = found
	return found
}

// Scale returns the replicas that an object has once its autoscalers have applied their minimum.
func (s *Autoscalers) Scale(ctx context.Context, object *lineage.Object, replicas int) int {
	for _, a := range s.in(ctx, object.Namespace).all {
		if isSameObject(object, a.target) && (replicas > 0 || a.wakesTarget) {
			replicas = max(replicas, a.minimum)
		}
	}
	return replicas
}

// CheckScaleDown returns an error if a stored workload gets fewer replicas, and an autoscaler that was not read may
// restore them. Its minimum cannot exceed the stored replicas. stored may be nil.
func (s *Autoscalers) CheckScaleDown(ctx context.Context, stored *manifest.Document, replicas int) error {
	if stored == nil || replicas == 0 || replicas >= replicasOf(stored) {
		return nil
	}

	found := s.in(ctx, stored.Object.Namespace)
	if slices.ContainsFunc(found.all, func(a *autoscaler) bool { return isSameObject(stored.Object, a.target) }) {
		return nil
	}

	// The snapshot of a cluster without autoscalers has none either, so their absence alone is no sign.
	files, isSnapshot := s.Stored.(inventory.FileObjects)
	if isSnapshot && len(files[source.HorizontalAutoscaler]) == 0 && wasScaled(stored) {
		found.err = errors.New("the snapshot has none; add horizontalpodautoscalers to it, or run the command against the cluster")
	}
	if found.err == nil {
		return nil
	}
	return fmt.Errorf("a HorizontalPodAutoscaler may restore the %d replicas of %s (%w)", replicasOf(stored), stored.Object, found.err)
}

// wasScaled reports whether the replicas of a stored workload come from somewhere else than its manifest.
func wasScaled(stored *manifest.Document) bool {
	var object metav1.PartialObjectMetadata
	_ = json.Unmarshal(stored.JSON, &object) // the scan reports an invalid workload
	if slices.ContainsFunc(object.ManagedFields, func(entry metav1.ManagedFieldsEntry) bool { return entry.Subresource == "scale" }) {
		return true
	}

	lastApplied := object.Annotations[corev1.LastAppliedConfigAnnotation]
	return lastApplied != "" && replicasOf(&manifest.Document{JSON: []byte(lastApplied)}) != replicasOf(stored)
}

// addScaledTargets adds to c.applications the stored objects that its autoscalers scale up.
func (c *Change) addScaledTargets(ctx context.Context, in *source.Inventory) {
	for _, a := range c.autoscalers.applied {
		if c.applies(a.target) {
			continue
		}

		target, err := in.Evaluator.Objects().Get(ctx, a.target.GroupKind, a.target.Namespace, a.target.Name)
		if target != nil && replicasOf(target) == 0 && !a.wakesTarget { // only the stored version shows who scaled it to zero
			err = c.autoscalers.in(ctx, a.target.Namespace).err
		}
		switch {
		case err != nil:
			in.Note(fmt.Sprintf("the minimum of %s is not evaluated: %v", a.object, err))
		case target == nil && in.HasPodsOf(ctx, in.Evaluator, a.target):
			in.Note(fmt.Sprintf("the minimum of %s is not evaluated, because %s was not read", a.object, a.target))
		case target == nil || c.autoscalers.Scale(ctx, target.Object, replicasOf(target)) == replicasOf(target):
		case workload.Path(a.target.GroupKind) == "":
			in.Note(fmt.Sprintf("%s may add Pods to %s, which is not evaluated", a.object, a.target))
		default:
			c.applications = append(c.applications, *target)
		}
	}
}

// scaleUp raises the replicas of a merged document to the minimum of its autoscalers, in place.
func (c *Change) scaleUp(ctx context.Context, d *manifest.Document) {
	if scaled := c.autoscalers.Scale(ctx, d.Object, replicasOf(d)); scaled > replicasOf(d) {
		d.JSON = withReplicas(d, scaled).JSON
	}
}

// addRestoredReplicas adds the alternative in which unread autoscalers undo the scale-downs of a change. The result is then
// unknown only if it depends on those scale-downs.
func (c *Change) addRestoredReplicas(ctx context.Context, in *source.Inventory, m *merged, stored []*manifest.Document) error {
	var doubt error
	restored := slices.Clone(m.applications)
	for i, applied := range m.applications {
		if err := c.autoscalers.CheckScaleDown(ctx, stored[i], replicasOf(applied)); err != nil {
			doubt = cmp.Or(doubt, err)
			restored[i] = withReplicas(applied, replicasOf(stored[i]))
		}
	}

	if doubt == nil {
		return nil
	}
	return in.AddAlternative(doubt.Error(), m.policies, restored)
}

func withReplicas(d *manifest.Document, replicas int) *manifest.Document {
	scaled := *d
	scaled.JSON, _ = jsonpatch.MergePatch(d.JSON, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas)) // both are valid JSON
	return &scaled
}

// replicasOf returns spec.replicas, whose default is 1.
func replicasOf(d *manifest.Document) int {
	var object struct{ Spec struct{ Replicas *int } }
	_ = json.Unmarshal(d.JSON, &object) // the scan reports an invalid workload
	return *cmp.Or(object.Spec.Replicas, new(1))
}
