package inject

import (
	"maps"

	apivalidation "k8s.io/apimachinery/pkg/api/validation"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file writes the injection record: the annotation that lists what was added to a Pod, so that it can be removed
// again. Existing Pods may have any of its three formats:
//  1. without the fields Sources and Requirements of affinityclass.Injection
//  2. with Sources
//  3. with Sources and Requirements

// newRecord returns the record of an injection, or nil if there is nothing to record. added is nil if nothing was
// added to the Pod.
func newRecord(d *gather.Description, added *affinityclass.Injection) *affinityclass.Injection {
	// A Pod with an owner gets a record even without a class, because the owner may get one before the Pod is validated.
	isOwnedPod := d.Template == nil && len(d.Pod.Metadata.OwnerReferences) > 0
	// A Pod with spec.nodeName gets no optional default class. Once it is stored, only the record shows that its author
	// set that field, and not the scheduler. Without a record, a scan would expect the Pod to have the default.
	skipsDefault := d.Template == nil && d.Pod.Spec.NodeName != "" && d.NamespacePolicy.Default != ""
	needsRecord := added != nil || len(d.Classes.Names) > 0 || isOwnedPod || skipsDefault
	// Without a class annotation, a DaemonSet that gets nothing keeps the template that its author wrote.
	if !needsRecord || (added == nil && isUnannotatedDaemonSet(d)) {
		return nil
	}

	record := affinityclass.Injection{}
	if added != nil {
		record = *added
	}
	record.Node = d.PinnedNode
	record.Sources = map[string]string{} // never nil, because a record without Sources is of the first format
	maps.Copy(record.Sources, d.Classes.Origins)
	return &record
}

// sameRecord reports whether two Pods record the same injection, in the second or the third format. It ignores
// Requirements, which is the only difference between those two formats.
func sameRecord(a, b *decoded.Pod) bool {
	inSecondFormat := func(p *decoded.Pod) string {
		record := affinityclass.RecordedInjection(p.Metadata.Annotations)
		if record == nil {
			return ""
		}
		record.Requirements = nil
		return record.Record(apivalidation.TotalAnnotationSizeLimitB) // the value of the annotation
	}
	return inSecondFormat(a) == inSecondFormat(b)
}

// annotationHeadroom is kept free for the other annotations that the server adds.
const annotationHeadroom = 256

// setRecord writes the injection annotation, within the API server's limit on all annotations. It
// removes the annotation if the record is nil or does not fit.
func setRecord(p *decoded.Pod, record *affinityclass.Injection) {
	annotations := maps.Clone(p.Metadata.Annotations)
	delete(annotations, affinityclass.InjectedAnnotation)
	p.Metadata.Annotations = annotations
	if record == nil {
		return
	}

	available := apivalidation.TotalAnnotationSizeLimitB - annotationHeadroom - len(affinityclass.InjectedAnnotation)
	available -= len(annotations[binaryaffinity.Annotation]) // BinaryTerms copies this value into another annotation
	for key, value := range annotations {
		available -= len(key) + len(value)
	}

	// Record encodes the record, and drops details until it fits. It returns "" if even the shortest form is too long.
	if text := record.Record(available); text != "" {
		p.Metadata.Annotations = decoded.WithEntry(annotations, affinityclass.InjectedAnnotation, text)
	}
}
