package review

import (
	"context"
	"time"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/advise"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/gather"
	"github.com/cozystack/affinityclass/webhook/internal/inject"
)

// MutateTemplate returns the changes to a workload, given as JSON. old is nil for a create. Only the
// Patch and Warnings of the result are set, and the patch applies to the workload.
func (r *Reviewer) MutateTemplate(ctx context.Context, namespace, group string, object, old []byte, now time.Time) (m Mutation, err error) {
	submitted, err := NewTemplate(namespace, group, object)
	if err != nil || !inject.WritesTemplate(submitted.Template.Owner) {
		return m, err
	}
	submitted.Now = now
	req := submitted.as(gather.TemplateWrite)
	var before *gather.Request
	var stored *Pod
	if old != nil {
		existing, err := NewTemplate(namespace, group, old)
		if err != nil {
			return m, err
		}
		before, stored = existing.as(gather.PodTemplate), &existing.Pod
	}
	req.Manifest = manifestOf(req, object, stored, decoded.FieldManager(ctx))

	managedElsewhere := inject.IsManagedElsewhere(req.Template.Owner, object)
	switch {
	case managedElsewhere && stored == nil:
		m.Patch = inject.Remove(&req.Pod) // Kueue's webhook may have set managedBy after our first call
	case stored != nil && (managedElsewhere || !inject.TemplateCanChange(req, before, old)):
		m.Patch = inject.Restore(&req.Pod, stored)
	default:
		// Without a manifest, the update may be a replacement whose author has written those constraints.
		if stored != nil && req.Manifest != nil {
			m.Patch = inject.RecoverRecord(&req.Pod, stored)
		}
		d, plan := planInjection(r.pods.Begin(ctx, namespace), req)
		ops, result := inject.TemplatePatch(d, &plan, stored)
		m.Patch, m.Warnings = append(m.Patch, ops...), advise.TemplateWarnings(d, &plan, result)
	}
	for i := range m.Patch {
		m.Patch[i].Path = "/spec/template" + m.Patch[i].Path
	}
	return m, nil
}

// manifestOf returns the fields of a template that its author is known to set, or nil. stored is nil for a create.
func manifestOf(req *gather.Request, object []byte, stored *Pod, fieldManager string) *Spec {
	// The API server calls us more than once. After our first change, the fields no longer show the manifest.
	const record = affinityclass.InjectedAnnotation
	isFirstCall := stored != nil && req.Pod.Metadata.Annotations[record] == stored.Metadata.Annotations[record]
	if applied := decoded.Applied(object, fieldManager, &req.Pod); applied != nil && isFirstCall {
		return applied
	}
	return decoded.LastApplied(req.Template)
}
