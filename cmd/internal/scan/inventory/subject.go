package inventory

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// Subject is one thing that a scan evaluates: an existing Pod, or a Pod template of a workload.
type Subject struct {
	Object Object // the Pod, or the workload that has the template
	// Request asks admission to create this Pod, or a Pod from this template. Adjacent Pods that differ only in
	// identity, node and status share one, so it may have the name of another Pod.
	Request *review.Request
	Node    string
	UID     types.UID // set for a Pod
	PodDetails
	TemplateOf    *Controller     // the workload that has the template; nil for a Pod
	DecodeFailure *review.Verdict // the verdict on a Pod that could not be decoded
	Before        *Subject        // the stored version, if a predicted change replaces the template

	firstReplica *review.Request // see Group
}

// ReasonUnread means that an object could not be read or decoded.
//
// It is also the rule of such a result in a PolicyReport.
//
// Fix: See the message for the object and cause.
//
//reference:table affinityctl
const ReasonUnread review.Reason = "Unread"

// PodSubject returns the subject that evaluates a Pod as if it were created again.
func PodSubject(pod *Pod) *Subject {
	// Add the affinity terms that the server derives from the binary affinity annotation.
	completed, err := podrequest.Completed(pod.Pod)
	s := newPodSubject(pod, &review.Request{Namespace: pod.Namespace, Creator: pod.creator(), Stored: true, Pod: completed})
	switch {
	case pod.decodeErr != nil:
		s.DecodeFailure = &review.Verdict{Kind: review.Unknown, Reason: ReasonUnread, Message: pod.decodeErr.Error()}
	case err != nil: // the terms for its binary affinity could not be added
		s.DecodeFailure = &review.Verdict{Kind: review.Unknown, Reason: review.BinaryLost, Message: err.Error()}
	}
	return s
}

func newPodSubject(pod *Pod, request *review.Request) *Subject {
	return &Subject{Object: PodObject(pod.Namespace, pod.Metadata.Name), Request: request, Node: pod.Node, UID: pod.Metadata.UID, PodDetails: pod.PodDetails}
}

// TemplateSubject returns the subject for one template of a workload.
func TemplateSubject(t *Controller, request *review.Request) *Subject {
	return &Subject{Object: t.Object, Request: request, TemplateOf: t, PodDetails: t.PodDetails}
}

// IsPod reports whether the subject is a Pod and not a template.
func (s *Subject) IsPod() bool { return s.TemplateOf == nil }

// IsScheduled reports whether the subject is a Pod that has a node.
func (s *Subject) IsScheduled() bool { return s.Node != "" }

// IsUndecodable reports whether the subject is a Pod that could not be decoded. DecodeFailure is then its verdict.
func (s *Subject) IsUndecodable() bool { return s.DecodeFailure != nil }

// HasFullSpec reports whether all fields that affect scheduling are known, so that a Pod can be built from the subject.
// They are not known for the template of an operator's resource.
func (s *Subject) HasFullSpec() bool { return s.FullSpec != nil }

// IsReplacedByChange reports whether the scan predicts a change that applies another template to the subject's workload.
// Its Request is then that of the new template, even for a Pod.
func (s *Subject) IsReplacedByChange() bool { return s.Before != nil }

// AsStored returns the subject as it is in the cluster, without the template that a predicted change applies.
func (s *Subject) AsStored() *Subject { return cmp.Or(s.Before, s) }

// PodLabels returns the labels of the Pod, or those in the template.
func (s *Subject) PodLabels() map[string]string { return s.Request.Pod.Metadata.Labels }

// PodAnnotations returns the annotations of the Pod, or those in the template.
func (s *Subject) PodAnnotations() map[string]string { return s.Request.Pod.Metadata.Annotations }

// PodOwners returns the owner references of the Pod.
func (s *Subject) PodOwners() []metav1.OwnerReference { return s.Request.Pod.Metadata.OwnerReferences }

// PlacementSpec returns the part of the Pod's spec that admission reads, such as its node constraints and tolerations.
func (s *Subject) PlacementSpec() *decoded.Spec { return &s.Request.Pod.Spec }

// IsUnschedulable reports whether the scheduler has found no node for a Pod.
func (s *Subject) IsUnschedulable() bool { return s.Node == "" && s.Unschedulable != "" }

// IsDaemonPod reports whether the subject is a Pod that a DaemonSet controls.
func (s *Subject) IsDaemonPod() bool {
	return s.IsPod() && podrequest.IsDaemonPod(s.Request)
}

// DaemonNode returns the node of a DaemonSet's Pod, or "". A Pod that is not scheduled yet names it in its node affinity.
func (s *Subject) DaemonNode() string {
	if s.IsScheduled() {
		return s.Node
	}
	if pinned := affinityclass.PinnedNodes(new(s.AsStored().PlacementSpec().PodSpec())); len(pinned) == 1 {
		return pinned[0]
	}
	return ""
}

// RunsToCompletion reports whether the subject describes a Pod that finishes by itself: one that a Job owns, or that
// never restarts. The restartPolicy OnFailure proves nothing, because JupyterHub's notebooks have it and run until their
// users stop them. Nor does Never on an operator's Pod, because virtual machines and some databases have it too.
func (s *Subject) RunsToCompletion() bool {
	if s.FullSpec == nil {
		return false
	}

	kind := podrequest.ControllerKind(s.Request)
	if kind == nil || *kind == state.Pod {
		return s.FullSpec.RestartPolicy == corev1.RestartPolicyNever
	}
	return *kind == Job
}

// IsIdle reports whether the subject is the template of a workload that is suspended, finished or scaled to zero.
func (s *Subject) IsIdle() bool { return !s.IsPod() && s.TemplateOf.Status.Idle }

// IsFinished reports whether the subject is the template of a Job that creates no more Pods in this cluster.
func (s *Subject) IsFinished() bool { return !s.IsPod() && s.TemplateOf.Status.Finished }

// IsManagedElsewhere reports whether the subject is the template of a Job that another controller runs.
func (s *Subject) IsManagedElsewhere() bool {
	return !s.IsPod() && s.TemplateOf.Status.ManagedElsewhere
}

// Missing returns the number of Pods that the controller of a template wants and does not have.
func (s *Subject) Missing() int {
	if s.IsPod() {
		return 0
	}
	return s.TemplateOf.Status.Missing
}

// Path returns the path of a template in its object, or "" for a Pod.
func (s *Subject) Path() string {
	if s.IsPod() {
		return ""
	}
	return s.Request.Template.Path
}

// ExistingPod returns the fields of a Pod that affect scheduling. It shares memory with the subject. If a change
// applies another template, the result is still the Pod as it is stored.
func (s *Subject) ExistingPod() *corev1.Pod {
	s = s.AsStored()
	pod := podrequest.Pod(s.Request, s.FullSpec)
	pod.Name = s.Object.Name
	pod.UID = s.UID
	pod.Generation = s.Generation
	pod.Spec.NodeName = s.Node

	if !s.Ends.IsZero() {
		pod.DeletionTimestamp = &metav1.Time{Time: s.Ends}
	}
	if s.autoscaled { // restore the annotation of the Vertical Pod Autoscaler; only its presence was stored
		pod.Annotations = labels.Merge(pod.Annotations, labels.Set{autoscalerAnnotation: ""})
	}
	return pod
}

// IsStatic reports whether the Subject is the mirror of a static Pod.
func (s *Subject) IsStatic() bool {
	_, isMirror := s.PodAnnotations()[corev1.MirrorPodAnnotationKey]
	return isMirror && s.IsPod()
}
