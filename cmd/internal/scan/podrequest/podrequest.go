// Package podrequest builds and inspects the admission requests that stand for a Pod or a Pod template in a scan.
package podrequest

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ForRole returns the request for the Pod that an operator would build for one role. A role is one group of Pods in
// a custom resource that has its own scheduling fields, such as the replicas of a database.
func ForRole(object *lineage.Object, role *workload.Fragments) (*review.Request, error) {
	// Map the Pod's nodeSelector and node affinity to their paths in the custom resource. If the resource has only one of
	// the two, both map to it, so that a denial names a field that the user can set. A path in role is empty if the
	// resource lacks that field.
	selector, affinity := role.NodeSelector, role.NodeAffinity
	hasOwnAffinityPath := affinity != "" && affinity != selector
	if hasOwnAffinityPath {
		affinity += ".requiredDuringSchedulingIgnoredDuringExecution"
	}
	fields := map[string]string{
		affinityclass.NodeSelectorField: cmp.Or(selector, affinity),
		affinityclass.NodeAffinityField: cmp.Or(affinity, selector),
	}

	request := &review.Request{Namespace: object.Namespace, Template: &review.Template{
		Owner: object, Path: role.Path, Fields: fields,
	}}
	if err := bounded.Unmarshal(role.JSON, &request.Pod, bounded.WholeText); err != nil {
		return nil, fmt.Errorf("%s: read the constraints of %s: %w", object, role.Path, err)
	}
	return request, nil
}

// ControllerKind returns the kind of the direct controller of the request's Pods, or nil if they
// have none. It is ReplicaSet for a Deployment's template and Job for a CronJob's.
func ControllerKind(request *review.Request) *schema.GroupKind {
	if t := request.Template; t != nil {
		kind := t.Owner.GroupKind
		switch kind {
		case schema.GroupKind{Group: "apps", Kind: "Deployment"}:
			kind.Kind = "ReplicaSet"
		case schema.GroupKind{Group: "batch", Kind: "CronJob"}:
			kind.Kind = "Job"
		}
		return &kind
	}

	if owner := owners.Controller(request.Pod.Metadata.OwnerReferences); owner != nil {
		return new(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind())
	}
	return nil
}

// Pod returns the Pod of a request, with the fields that affect scheduling. It shares memory with
// its arguments. needs supplies the fields that a request lacks, such as resource requests, and may be nil.
func Pod(request *review.Request, needs *corev1.PodSpec) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: request.Namespace}}
	if needs != nil {
		pod.Spec = *needs
	}

	// The scan predicts where a Pod runs once the gates of its request are removed.
	gates := pod.Spec.SchedulingGates
	request.Pod.CopyTo(pod)
	pod.Spec.SchedulingGates = gates
	return pod
}

// IsScheduledAsIs reports whether a Pod is yet to reach the scheduler, and has no controller to replace it.
func IsScheduledAsIs(request *review.Request) bool {
	return IsGated(request) && ControllerKind(request) == nil
}

// IsGated reports whether a request is for an existing Pod with scheduling gates.
func IsGated(request *review.Request) bool {
	return request.Stored && len(request.Pod.Spec.SchedulingGates) > 0
}

// WithoutPastInjection returns the request for an existing Pod with its original constraints, or nil
// if the Pod was never injected. The Pod keeps its topology spread, which cannot put it outside a class.
//
// The mutating webhook records in an annotation which constraints it has injected.
// A tenant can forge that annotation, so the result only predicts the Pod's replacement. Whether the Pod itself
// is outside its class or on a reserved node must not depend on it.
func WithoutPastInjection(request *review.Request) *review.Request {
	past := affinityclass.RecordedInjection(request.Pod.Metadata.Annotations)
	if !request.Stored || past == nil {
		return nil
	}

	past.TopologySpread, past.Workload = nil, ""
	original := *request
	original.Pod.Edit(past.Revert)
	return &original
}

// IsDaemonTemplate reports whether a request is for the template of a DaemonSet.
func IsDaemonTemplate(request *review.Request) bool {
	return request.Template != nil && request.Template.Owner.GroupKind == schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
}

// IsDaemonPod reports whether a request is for a Pod of a DaemonSet, or for its template.
func IsDaemonPod(request *review.Request) bool {
	controller := ControllerKind(request)
	return controller != nil && *controller == schema.GroupKind{Group: "apps", Kind: "DaemonSet"}
}

// IsNodeAgent reports whether a request is for a Pod or template of a node agent.
func IsNodeAgent(request *review.Request) bool {
	return request.Pod.MayBeNodeAgent() && IsDaemonPod(request)
}
