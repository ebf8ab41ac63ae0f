package inject

import (
	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// BinaryTerms returns the patch that translates a new Pod's binary-affinity value into native affinity
// terms and records the translation. Terms are appended, so the Pod's own terms keep their
// positions. An invalid value adds nothing and is left for validation to reject.
func BinaryTerms(req *gather.Request) []patch.Op {
	if req.IsMirrorPod() {
		return nil
	}

	annotations := req.Pod.Metadata.Annotations
	parsed, errs := binaryaffinity.Of(annotations, decoded.BinaryField()) // parsed is empty if there are errors

	// If record stays empty, patch.Map removes any such annotation that the Pod arrived with.
	record := map[string]string{}
	if len(errs) == 0 && !parsed.Value.Empty() {
		record[binaryaffinity.TranslatedAnnotation] = parsed.Value.String()
	}

	affinity := req.Pod.Spec.Affinity
	ops := appendTerms(affinity, binaryaffinity.Translate(parsed.Value, affinity.ToPods()))
	return append(ops, patch.Map("annotations", annotations, record, decoded.LabelSet{binaryaffinity.TranslatedAnnotation})...)
}

// appendTerms returns the operations that append the terms, creating missing parent objects.
// terms.Append(nil) builds such a parent: an Affinity that has only the new terms.
func appendTerms(have *affinityclass.Affinity, terms binaryaffinity.Terms) (ops []patch.Op) {
	if terms.Empty() {
		return nil
	}
	if have == nil {
		added := terms.Append(nil)
		return []patch.Op{{Op: "add", Path: affinityPath, Value: added}}
	}

	if with := have.PodAffinity; with != nil {
		ops = patch.Append(ops, withPath+"/"+requiredField, with.RequiredDuringSchedulingIgnoredDuringExecution, terms.RequiredAffinity)
		ops = patch.Append(ops, withPath+"/"+preferredField, with.PreferredDuringSchedulingIgnoredDuringExecution, terms.PreferredAffinity)
	} else if added := terms.Append(nil).PodAffinity; added != nil {
		ops = append(ops, patch.Op{Op: "add", Path: withPath, Value: added})
	}

	if without := have.PodAntiAffinity; without != nil {
		ops = patch.Append(ops, withoutPath+"/"+requiredField, without.RequiredDuringSchedulingIgnoredDuringExecution, terms.RequiredAntiAffinity)
		ops = patch.Append(ops, withoutPath+"/"+preferredField, without.PreferredDuringSchedulingIgnoredDuringExecution, terms.PreferredAntiAffinity)
	} else if added := terms.Append(nil).PodAntiAffinity; added != nil {
		ops = append(ops, patch.Op{Op: "add", Path: withoutPath, Value: added})
	}
	return ops
}
