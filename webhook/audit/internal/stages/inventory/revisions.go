package inventory

import (
	"cmp"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/nextpod"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file extends nextpod.Origin from a Pod's direct controller to the workloads above it.

// KeepsRevision reports whether the controller may create the named Pod again from an older template:
// the rollout is paused or stuck, or the Pod is below the partition of a StatefulSet.
func (t *Templates) KeepsRevision(pod string) bool {
	return t.Status.Halted || nextpod.Template{Partition: t.Status.Partition}.KeepsRevision(pod)
}

// originOf returns whether a Pod comes from the current template of t, its direct controller, or from an older
// one. The result is Unknown if t is a custom resource, or records no revision.
func (t *Templates) originOf(pod *review.Request) nextpod.Origin {
	isBuiltIn := workload.Path(t.Owner.GroupKind) != ""
	if !isBuiltIn {
		return nextpod.Unknown
	}

	// A Deployment creates a new ReplicaSet for each template, instead of editing one.
	belongsToDeployment := t.Owner.GroupKind == ReplicaSet && t.Controlled
	template := nextpod.Template{Kind: t.Owner.Kind, Revision: t.Status.Revision, NeverEdited: belongsToDeployment}
	return template.OriginOf(pod.Pod.Metadata.Labels)
}

// HasCurrentDaemonPod reports whether a Pod of a DaemonSet is known to come from its current template. No Pod
// does if replacesPods is set, which means that a predicted change applies a new template.
func (t *Templates) HasCurrentDaemonPod(pod *Subject) bool {
	return t.Owner.GroupKind == DaemonSet && !t.replacesPods && t.originOf(pod.Request) == nextpod.Current
}

// IsOlder reports whether a Pod comes from an older revision than the current one of the workload t.
// If its controllers record no revisions, the Pod is older only if it lacks a constraint of the template:
// a webhook may have added one, but rarely removes one. controllers lists the Pod's controllers from the direct
// one upwards, such as a ReplicaSet and then its Deployment.
func IsOlder(pod *review.Request, controllers []*Templates, t *Templates) bool {
	origin := nextpod.Unknown
	if len(controllers) > 1 && controllers[0].Owner.GroupKind == ReplicaSet {
		replicaSet, deployment := controllers[0], controllers[1]
		origin = nextpod.CompareRevisions(replicaSet.Status.Revision, deployment.Status.Revision)
	} else if len(controllers) > 0 {
		origin = controllers[0].originOf(pod)
	}
	if origin != nextpod.Unknown {
		return origin == nextpod.Older
	}

	// No revision is known. Remove the Pod's injection, if it has one, and look for a template whose constraints it has.
	uninjected := cmp.Or(podrequest.WithoutPastInjection(pod), pod)
	have := &uninjected.Pod
	return !slices.ContainsFunc(t.Requests, func(template *review.Request) bool {
		required := decoded.Required(&template.Pod)
		hasSelector := labels.SelectorFromValidatedSet(template.Pod.Spec.NodeSelector).Matches(labels.Set(have.Spec.NodeSelector))
		return hasSelector && (required == nil || reflect.DeepEqual(required, decoded.Required(have)))
	})
}

// IsBuiltFrom reports whether a Pod is known to show the current template of the last of its
// controllers. Unlike IsOlder, it never guesses from the Pod's constraints.
func IsBuiltFrom(pod *Subject, controllers []*Templates) bool {
	if len(controllers) == 0 {
		return false
	}

	direct, top := controllers[0], controllers[len(controllers)-1]
	kind := direct.Owner.GroupKind
	// A DaemonSet's Pod shows the constraints for one node only. replacesPods means that a predicted change applies a
	// new template, from which no Pod exists yet.
	if kind == DaemonSet || top.replacesPods {
		return false
	}

	// The direct controller must be the top one, or have a copy of its template, as a Deployment's current ReplicaSet does.
	// Digest is the hash of a template's Pod spec. A StatefulSet counts only if it is the top one.
	copiesTop := kind != StatefulSet && direct.Status.Digest == top.Status.Digest
	return (direct == top || copiesTop) && direct.originOf(pod.Request) == nextpod.Current
}
