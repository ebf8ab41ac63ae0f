package inject

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file finds out how a template was written. An admission request shows only the resulting object and
// the field manager, and not whether the writer sent a patch or a whole template.

// The field managers of two kubectl commands.
const (
	clientSideApplyManager = "kubectl-client-side-apply"
	replaceManager         = "kubectl-replace"
)

// ReplacesTemplate reports whether an update is known to replace the whole template. The stored injection record then
// says nothing about the new template, so the caller skips RecoverRecord. before describes the stored workload.
func ReplacesTemplate(req, before *gather.Request, manager string) bool {
	if manager != "" {
		return manager == replaceManager
	}

	// "kubectl rollout undo" replaces the template, names no manager, and leaves the workload's own metadata alone.
	// A patch by a controller often looks the same. So an update counts as an undo only if it also changes the class
	// annotation of the template. If the class stays, the template gets the same nodes with or without the stored record.
	changesWorkloadMetadata := changesAnnotation(req, before, policy.ClassAnnotation) ||
		changesAnnotation(req, before, corev1.LastAppliedConfigAnnotation)
	changesTemplateClass := req.AnnotatedClass() != before.AnnotatedClass()
	return changesTemplateClass && !changesWorkloadMetadata
}

// ManifestOf returns the manifest that this request applies, or nil if the request does not show one. before is
// nil for a create, and object is the JSON of the submitted workload.
func ManifestOf(req, before *gather.Request, manager string, object []byte) *decoded.Manifest {
	// Use the last-applied annotation only if this request wrote it. Other writers leave it as it is, although it
	// no longer describes the template.
	isCreate := before == nil
	writesLastApplied := isCreate || manager == clientSideApplyManager || changesAnnotation(req, before, corev1.LastAppliedConfigAnnotation)
	if writesLastApplied {
		if manifest := req.Template.LastApplied(); manifest != nil {
			return manifest
		}
	}
	if isCreate {
		return nil
	}

	// Derive the manifest from the submitted object. That is not possible if an earlier call of the webhook for
	// this request has changed the injection.
	const record = affinityclass.InjectedAnnotation
	if req.Pod.Metadata.Annotations[record] != before.Pod.Metadata.Annotations[record] {
		return nil
	}
	return decoded.Applied(object, manager, &req.Pod)
}

// changesAnnotation reports whether an update changes an annotation of the workload itself.
func changesAnnotation(req, before *gather.Request, key string) bool {
	return req.Template.Owner.Annotations[key] != before.Template.Owner.Annotations[key]
}
