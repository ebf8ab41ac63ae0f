package preview

import (
	"context"
	"encoding/json"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/nextpod"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds a running Pod of a previewed workload.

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

// findSample returns a running Pod of the stored workload that has a document's name.
func (w *previewState) findSample(ctx context.Context, d *manifest.Document, update *placement.Update) nextpod.Sample {
	object := d.Object
	if object.GroupKind == deploymentKind {
		return w.findDeploymentSample(ctx, object, update)
	}
	pod := w.samples[controllerName{object.Namespace, object.Kind, object.Name}]
	if pod == nil || object.Group != appsv1.GroupName || object.Kind != "StatefulSet" {
		return nextpod.Sample{Pod: pod}
	}
	// Without the stored StatefulSet, the Pod still shows its sidecars.
	stored, _ := w.findStored(ctx, workloadList{object.GroupKind, object.Namespace}, func(o *lineage.Object) bool {
		return o.GroupKind == object.GroupKind && o.Namespace == object.Namespace && o.Name == object.Name
	})
	var set appsv1.StatefulSet
	if len(stored) == 0 || json.Unmarshal(stored[0].JSON, &set) != nil {
		return nextpod.Sample{Pod: pod}
	}
	if (nextpod.Template{Kind: object.Kind, Revision: set.Status.UpdateRevision}).OriginOf(pod.Labels) != nextpod.Current {
		return nextpod.Sample{Pod: pod}
	}
	applied, _, appliedErr := workload.Find(object.GroupKind, d.JSON)
	current, _, currentErr := workload.Find(object.GroupKind, stored[0].JSON)
	return nextpod.Sample{Pod: pod, SameTemplate: appliedErr == nil && currentErr == nil && podmodel.SameTemplate(applied.JSON, current.JSON)}
}

func (w *previewState) findDeploymentSample(ctx context.Context, deployment *lineage.Object, update *placement.Update) (sample nextpod.Sample) {
	sets, _ := w.findStored(ctx, workloadList{replicaSetKind, deployment.Namespace}, func(o *lineage.Object) bool { // update has reported an error
		owner := controllerOf(o)
		return o.GroupKind == replicaSetKind && o.Namespace == deployment.Namespace && owner != nil && owner.Kind == deployment.Kind && owner.Name == deployment.Name
	})
	for _, set := range sets {
		pod := w.samples[controllerName{deployment.Namespace, replicaSetKind.Kind, set.Object.Name}]
		if pod != nil && !sample.SameTemplate {
			sample = nextpod.Sample{Pod: pod, SameTemplate: update.Unchanged && pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] == update.Revision}
		}
	}
	return sample
}
