package preview

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/controllerfields"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
)

// This file compares a workload with the stored one, to find out whether a rollout would start.

// controllerName identifies the direct controller of a Pod.
type controllerName struct{ namespace, kind, name string }

// podSamples holds one Pod of each controller, with only the fields that affect scheduling.
type podSamples map[controllerName]*corev1.Pod

// observe keeps the newest Pod of each controller, because webhooks change over time.
func (s podSamples) observe(object client.Object) {
	pod, ok := object.(*corev1.Pod)
	ref := metav1.GetControllerOfNoCopy(object)
	if !ok || ref == nil || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return
	}

	key := controllerName{pod.Namespace, ref.Kind, ref.Name}
	if known := s[key]; known == nil || known.CreationTimestamp.Before(&pod.CreationTimestamp) {
		s[key] = &corev1.Pod{Spec: podmodel.Reduce(&pod.Spec), ObjectMeta: metav1.ObjectMeta{
			Labels: pod.Labels, Annotations: pod.Annotations, Generation: pod.Generation, CreationTimestamp: pod.CreationTimestamp,
		}}
	}
}

// update compares a workload with the stored controllers of its Pods, which for a Deployment are its ReplicaSets. It
// returns whether one of them has the template already, and a running Pod that shows what other webhooks add.
func (s *previewState) update(ctx context.Context, d *manifest.Document) (*placement.Update, nextpod.Sample) {
	object := d.Object
	update := &placement.Update{}
	sample := nextpod.Sample{Pod: s.samples[controllerName{object.Namespace, object.Kind, object.Name}]}
	applied, _, err := workload.Find(object.GroupKind, d.JSON)
	if err != nil || object.Group != appsv1.GroupName || !isBuiltInWorkload(object.GroupKind) {
		return update, sample // building the requests reports an error
	}

	controllers, err := s.findControllers(ctx, object)
	if err != nil {
		s.gapNotes = append(s.gapNotes, fmt.Sprintf("the template of %s is assumed to start a rollout: %v", object, err))
	}

	var ofControllers nextpod.Sample
	for _, stored := range controllers {
		template, _, err := workload.Find(stored.Object.GroupKind, stored.JSON)
		if err != nil {
			continue
		}
		isUnchanged := podmodel.SameTemplate(applied.JSON, template.JSON)
		if isUnchanged {
			update.Unchanged = object.GroupKind == inventory.Deployment || object.GroupKind == inventory.DaemonSet
			update.Revision = revisionOf(template.JSON)
		}

		pod := s.samples[controllerName{object.Namespace, stored.Object.Kind, stored.Object.Name}]
		if pod != nil && (isUnchanged || ofControllers.Pod == nil) {
			ofControllers = newSample(pod, stored, template.JSON, object.GroupKind == inventory.Deployment)
			ofControllers.SameTemplate = ofControllers.SameTemplate && isUnchanged
		}
	}
	return update, cmp.Or(ofControllers, sample)
}

// newSample describes a Pod of a stored controller, whose template is given in JSON. SameTemplate is about that template.
func newSample(pod *corev1.Pod, controller *manifest.Document, template []byte, neverEdited bool) nextpod.Sample {
	current := nextpod.Template{Kind: controller.Object.Kind, NeverEdited: neverEdited}
	if fields, err := controllerfields.Read(controller.JSON); err == nil {
		current.Revision = fields.Revision(controller.Object.Annotations)
	}
	origin := current.OriginOf(pod.Labels)

	own := &corev1.PodTemplateSpec{}
	if err := json.Unmarshal(template, own); err != nil || origin == nextpod.Older {
		own = &corev1.PodTemplateSpec{ObjectMeta: pod.ObjectMeta, Spec: pod.Spec}
	}

	isPinned := controller.Object.GroupKind == inventory.DaemonSet // its controller rewrites the node affinity of each Pod
	return nextpod.Sample{Pod: pod, SameTemplate: origin == nextpod.Current && !isPinned, Template: own}
}

// findControllers returns the stored ReplicaSets of a Deployment, or the stored version of another workload.
func (s *previewState) findControllers(ctx context.Context, object *lineage.Object) ([]*manifest.Document, error) {
	if object.GroupKind != inventory.Deployment {
		return s.findStoredVersion(ctx, object)
	}
	return s.findStored(ctx, workloadList{inventory.ReplicaSet, object.Namespace}, func(o *lineage.Object) bool {
		owner := owners.Controller(o.Owners)
		isOwned := owner != nil && owner.Kind == object.Kind && owner.Name == object.Name
		return isOwned && o.GroupKind == inventory.ReplicaSet && o.Namespace == object.Namespace
	})
}

// storedReplicas returns the replicas of the stored workload if the manifest sets none, as is usual with an
// autoscaler. It returns nil if the manifest sets replicas, or if no stored workload is found.
func (s *previewState) storedReplicas(ctx context.Context, d *manifest.Document) *int {
	if !hasReplicas(d.Object.GroupKind) || replicasOf(d) != nil {
		return nil
	}

	stored, err := s.findStoredVersion(ctx, d.Object)
	if err != nil {
		s.gapNotes = append(s.gapNotes, fmt.Sprintf("%s is assumed to have one replica: %v", d.Object, err))
	}
	if len(stored) == 0 {
		return nil
	}
	return replicasOf(stored[0])
}

func hasReplicas(kind schema.GroupKind) bool {
	return kind.Group == appsv1.GroupName && kind != inventory.DaemonSet && isBuiltInWorkload(kind)
}

func replicasOf(d *manifest.Document) *int {
	var object struct{ Spec struct{ Replicas *int } }
	_ = json.Unmarshal(d.JSON, &object) // building the requests reports an invalid object
	return object.Spec.Replicas
}

// revisionOf returns the pod-template-hash label of a template, or "".
func revisionOf(template []byte) string {
	var pod metav1.PartialObjectMetadata
	_ = json.Unmarshal(template, &pod) // SameTemplate has decoded it
	return pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]
}

// workloadList identifies the objects of a kind in a namespace.
type workloadList struct {
	kind      schema.GroupKind
	namespace string
}

// findStoredVersion returns the stored workload with the same kind, namespace and name, if there is one.
func (s *previewState) findStoredVersion(ctx context.Context, object *lineage.Object) ([]*manifest.Document, error) {
	return s.findStored(ctx, workloadList{object.GroupKind, object.Namespace}, func(o *lineage.Object) bool {
		return o.GroupKind == object.GroupKind && o.Namespace == object.Namespace && o.Name == object.Name
	})
}

// findStored returns the stored workloads that match. From a cluster, it reads only the given list, once. In a
// snapshot, it searches all objects, so match must check the kind and the namespace too.
func (s *previewState) findStored(ctx context.Context, list workloadList, match func(*lineage.Object) bool) ([]*manifest.Document, error) {
	fromSnapshot := s.cluster == nil
	if fromSnapshot {
		return s.model.Owners.Find(match), nil
	}

	all, listed := s.workloads[list]
	if !listed {
		resource := feed.Resource{GroupVersionKind: list.kind.WithVersion("v1"), Resource: state.Resource(list.kind)}
		err := feed.Documents(ctx, s.cluster.Config, resource, list.namespace, func(d *manifest.Document) error {
			all = append(all, d)
			return nil
		})
		if err != nil {
			return nil, err
		}
		s.workloads[list] = all
	}
	return slices.DeleteFunc(slices.Clone(all), func(d *manifest.Document) bool { return !match(d.Object) }), nil
}
