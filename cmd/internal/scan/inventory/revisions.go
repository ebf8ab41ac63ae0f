package inventory

import (
	"cmp"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file determines whether a running Pod comes from the current template of its workload. Package nextpod
// compares a Pod only with its direct controller. Here the workload may be higher up, such as the Deployment above
// a ReplicaSet, or the CronJob above a Job.

// KeepsRevision reports whether the controller may create the named Pod again from an older template:
// the rollout is paused or stuck, or the Pod is below the partition of a StatefulSet.
func (t *Controller) KeepsRevision(pod string) bool {
	return t.Status.Halted || nextpod.Template{Partition: t.Status.Partition}.KeepsRevision(pod)
}

// OriginOf returns whether a Pod comes from the current template of t, its direct controller, or from an older
// one. The result is Unknown if t is a custom resource, or records no revision.
func (t *Controller) OriginOf(podLabels map[string]string) nextpod.Origin {
	isBuiltIn := workload.Path(t.Owner.GroupKind) != ""
	if !isBuiltIn {
		return nextpod.Unknown
	}

	// A Deployment creates a new ReplicaSet for each template, instead of editing one.
	belongsToDeployment := t.Owner.GroupKind == ReplicaSet && t.Controlled
	template := nextpod.Template{Kind: t.Owner.Kind, Revision: t.Status.Revision, NeverEdited: belongsToDeployment}
	return template.OriginOf(podLabels)
}

// HasCurrentDaemonPod reports whether a Pod of a DaemonSet is known to come from its current template. No Pod
// does if ReplacesPods is set, which means that a predicted change applies a new template.
func (t *Controller) HasCurrentDaemonPod(pod *Subject) bool {
	return t.Owner.GroupKind == DaemonSet && !t.ReplacesPods && t.OriginOf(pod.Request.Pod.Metadata.Labels) == nextpod.Current
}

// IsOlder reports whether a Pod comes from an older revision than the current one of the workload t.
//
// controllers lists the Pod's controllers from the direct one upwards, and t is normally among them. For a Pod of a
// Deployment, they are the ReplicaSet and the Deployment, and t is the Deployment. IsOlder compares the revisions
// that controllers record. It uses t only if they record none, or if the list is empty. The Pod is then older only if
// it lacks a constraint of t's template: a webhook may have added one, but rarely removes one.
func IsOlder(pod *review.Request, controllers []*Controller, t *Controller) bool {
	origin := nextpod.Unknown
	if len(controllers) > 1 && controllers[0].Owner.GroupKind == ReplicaSet {
		replicaSet, deployment := controllers[0], controllers[1]
		origin = nextpod.CompareRevisions(replicaSet.Status.Revision, deployment.Status.Revision)
	} else if len(controllers) > 0 {
		origin = controllers[0].OriginOf(pod.Pod.Metadata.Labels)
	}
	if origin != nextpod.Unknown {
		return origin == nextpod.Older
	}

	// No revision is known. Remove the Pod's injection, if it has one, and look for a template whose constraints it has.
	uninjected := cmp.Or(podrequest.WithoutPastInjection(pod), pod)
	have := &uninjected.Pod
	matchesSomeTemplate := slices.ContainsFunc(t.Requests, func(template *review.Request) bool {
		required := template.Pod.Spec.RequiredNodeAffinity()
		hasSelector := labels.SelectorFromValidatedSet(template.Pod.Spec.NodeSelector).Matches(labels.Set(have.Spec.NodeSelector))
		return hasSelector && (required == nil || reflect.DeepEqual(required, have.Spec.RequiredNodeAffinity()))
	})
	return !matchesSomeTemplate
}

// IsBuiltFrom reports whether a Pod is known to show the current template of the last of its
// controllers. Unlike IsOlder, it never guesses from the Pod's constraints.
func IsBuiltFrom(pod *Subject, controllers []*Controller) bool {
	if len(controllers) == 0 {
		return false
	}

	direct, top := controllers[0], controllers[len(controllers)-1]
	kind := direct.Owner.GroupKind
	// A DaemonSet's Pod shows the constraints for one node only. ReplacesPods means that a predicted change applies a
	// new template, from which no Pod exists yet.
	if kind == DaemonSet || top.ReplacesPods {
		return false
	}

	// The direct controller must be the top one, or have a fixed copy of its template. A Deployment's ReplicaSet and a
	// CronJob's Job are such copies: their templates never change, so equal digests (hashes of the Pod spec) link
	// their Pods to top. A StatefulSet is edited in place, so its revision vouches only for its own template.
	isFixedCopy := kind != StatefulSet
	copiesTop := isFixedCopy && direct.Status.Digest == top.Status.Digest
	return (direct == top || copiesTop) && direct.OriginOf(pod.Request.Pod.Metadata.Labels) == nextpod.Current
}

// HasStoredTemplate reports whether a Pod of the workload t comes from the template that t has in the cluster, whatever a
// predicted change applies.
func (in *Inventory) HasStoredTemplate(pod *Subject, t *Controller) bool {
	pod, t = pod.AsStored(), t.AsStored()
	controllers := in.ControllersOf(pod)
	for i := range controllers {
		controllers[i] = controllers[i].AsStored()
	}

	// A CronJob records no revision, and neither does a paused Deployment for its new template.
	isPaused := t.Owner.GroupKind == Deployment && t.Status.Halted && !t.Status.Stuck
	if t.Owner.GroupKind == CronJob || isPaused {
		return IsBuiltFrom(pod, controllers)
	}
	return !IsOlder(pod.Request, controllers, t)
}

// TemplateOfPod returns the template from which a Pod of the workload t was built. The Pod's own fields stand in for those
// that are not known. Of an older template, only a ReplicaSet or Job shows the containers.
func (in *Inventory) TemplateOfPod(pod *Subject, t *Controller) *corev1.PodTemplateSpec {
	origin := pod.ExistingPod()
	controllers := in.ControllersOf(pod.AsStored())
	isOfFixedCopy := len(controllers) > 1 && controllers[0].FullSpec != nil // a ReplicaSet, or the Job of a CronJob

	switch stored := t.AsStored(); {
	case stored.template() != nil && in.HasStoredTemplate(pod, t):
		origin = podrequest.Pod(stored.template(), stored.FullSpec)
	case isOfFixedCopy:
		origin.Spec.InitContainers = controllers[0].FullSpec.InitContainers
		origin.Spec.Containers = controllers[0].FullSpec.Containers
	}
	return &corev1.PodTemplateSpec{ObjectMeta: origin.ObjectMeta, Spec: origin.Spec}
}
