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

// This file finds a running Pod of a previewed workload. That Pod shows what other webhooks add to the
// workload's template.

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

// findSample returns a running Pod of the stored workload that has a document's name. SameTemplate in the result
// is true if that Pod is known to come from the document's template.
func (s *previewState) findSample(ctx context.Context, d *manifest.Document, update *placement.Update) nextpod.Sample {
	object := d.Object
	if object.GroupKind == deploymentKind {
		return s.findDeploymentSample(ctx, object, update)
	}

	pod := s.samples[controllerName{object.Namespace, object.Kind, object.Name}]
	sample := nextpod.Sample{Pod: pod}
	if pod != nil && object.Group == appsv1.GroupName && object.Kind == "StatefulSet" {
		sample.SameTemplate = s.hasStatefulSetTemplate(ctx, pod, d)
	}
	return sample
}

// hasStatefulSetTemplate reports whether a Pod comes from the template in the manifest of its StatefulSet.
// It returns false if the stored StatefulSet cannot be read.
func (s *previewState) hasStatefulSetTemplate(ctx context.Context, pod *corev1.Pod, d *manifest.Document) bool {
	found, _ := s.findStoredVersion(ctx, d.Object)
	if len(found) == 0 {
		return false
	}
	stored := found[0]
	var set appsv1.StatefulSet
	if err := json.Unmarshal(stored.JSON, &set); err != nil {
		return false
	}

	// The Pod must come from the stored template, and the manifest must leave that template unchanged.
	storedTemplate := nextpod.Template{Kind: d.Object.Kind, Revision: set.Status.UpdateRevision}
	if storedTemplate.OriginOf(pod.Labels) != nextpod.Current {
		return false
	}

	applied, _, appliedErr := workload.Find(d.Object.GroupKind, d.JSON)
	current, _, currentErr := workload.Find(d.Object.GroupKind, stored.JSON)
	return appliedErr == nil && currentErr == nil && podmodel.SameTemplate(applied.JSON, current.JSON)
}

// findDeploymentSample returns a Pod of one of a Deployment's ReplicaSets, preferring the ReplicaSet
// that has the previewed template.
func (s *previewState) findDeploymentSample(ctx context.Context, deployment *lineage.Object, update *placement.Update) nextpod.Sample {
	isOwnReplicaSet := func(o *lineage.Object) bool {
		owner := controllerOf(o)
		isOwned := owner != nil && owner.Kind == deployment.Kind && owner.Name == deployment.Name
		return isOwned && o.GroupKind == replicaSetKind && o.Namespace == deployment.Namespace
	}
	// The error is ignored, because previewState.update has already listed the ReplicaSets and reported it.
	sets, _ := s.findStored(ctx, workloadList{replicaSetKind, deployment.Namespace}, isOwnReplicaSet)

	var sample nextpod.Sample
	for _, set := range sets {
		pod := s.samples[controllerName{deployment.Namespace, replicaSetKind.Kind, set.Object.Name}]
		if pod == nil {
			continue
		}
		sample.Pod = pod
		sample.SameTemplate = update.Unchanged && pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey] == update.Revision
		if sample.SameTemplate {
			break
		}
	}
	return sample
}
