package inject

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file finds out how a template was written. An admission request shows only the resulting object and
// the field manager, and not whether the writer sent a patch or a whole template.

// The field managers of two kubectl commands.
const (
	clientSideApplyManager = "kubectl-client-side-apply"
	replaceManager         = "kubectl-replace"
)

// ReplacesTemplate reports whether an update is known to replace the whole template. The stored record then
// says nothing about the new one.
func ReplacesTemplate(req, before *gather.Request, manager string) bool {
	if manager != "" {
		return manager == replaceManager
	}

	// "kubectl rollout undo" names no manager, and changes only the template. Many controllers do the same, so
	// it is recognized only where the difference decides the nodes: when it changes the class.
	changesMetadata := changesAnnotation(req, before, policy.ClassAnnotation) || changesAnnotation(req, before, corev1.LastAppliedConfigAnnotation)
	return !changesMetadata && req.AnnotatedClass() != before.AnnotatedClass()
}

// ManifestOf returns the manifest that this request applies, or nil if the request does not show one. before is
// nil for a create, and object is the JSON of the submitted workload.
func ManifestOf(req, before *gather.Request, manager string, object []byte) *decoded.Manifest {
	// Other writers leave the last-applied annotation as it is, although it no longer describes the template.
	if before == nil || manager == clientSideApplyManager || changesAnnotation(req, before, corev1.LastAppliedConfigAnnotation) {
		if manifest := decoded.LastApplied(req.Template); manifest != nil {
			return manifest
		}
	}

	// If an earlier call of the webhook has changed the injection, the fields no longer show the manifest.
	const record = affinityclass.InjectedAnnotation
	if before == nil || req.Pod.Metadata.Annotations[record] != before.Pod.Metadata.Annotations[record] {
		return nil
	}
	return decoded.Applied(object, manager, &req.Pod)
}

// changesAnnotation reports whether an update changes an annotation of the workload itself.
func changesAnnotation(req, before *gather.Request, key string) bool {
	return req.Template.Owner.Annotations[key] != before.Template.Owner.Annotations[key]
}
