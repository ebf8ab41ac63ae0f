package review

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apivalidation "k8s.io/apimachinery/pkg/api/validation"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// This file records an injection on a Pod, and builds the JSON patch for the fields that it changes.

// annotationHeadroom is kept free for the other annotations that the server adds.
const annotationHeadroom = 256

// setRecord writes the injection annotation, within the API server's limit on all annotations. It
// removes the annotation if the record is nil or does not fit.
func (p *Pod) setRecord(record *affinityclass.Injection) {
	annotations := maps.Clone(p.Metadata.Annotations)
	delete(annotations, affinityclass.InjectedAnnotation)
	p.Metadata.Annotations = annotations
	if record == nil {
		return
	}
	room := apivalidation.TotalAnnotationSizeLimitB - annotationHeadroom - len(affinityclass.InjectedAnnotation) - len(annotations[binaryaffinity.Annotation])
	for key, value := range annotations {
		room -= len(key) + len(value)
	}
	if text := record.Record(room); text != "" {
		p.Metadata.Annotations = withEntry(annotations, affinityclass.InjectedAnnotation, text)
	}
}

// schedulingPatch returns the operations that give one Pod the injectable fields of another.
func schedulingPatch(from, to *Pod) (ops []PatchOp) {
	before, after := &from.Spec, &to.Spec
	if len(before.NodeSelector) == 0 && len(after.NodeSelector) > 0 {
		ops = append(ops, PatchOp{Op: "add", Path: "/spec/nodeSelector", Value: after.NodeSelector})
	} else {
		for _, key := range slices.Sorted(maps.Keys(before.NodeSelector)) {
			if _, kept := after.NodeSelector[key]; !kept {
				ops = append(ops, PatchOp{Op: "remove", Path: pathOf("/spec/nodeSelector", key)})
			}
		}
		for _, key := range slices.Sorted(maps.Keys(after.NodeSelector)) {
			if value, had := before.NodeSelector[key]; !had || value != after.NodeSelector[key] {
				ops = append(ops, PatchOp{Op: "add", Path: pathOf("/spec/nodeSelector", key), Value: after.NodeSelector[key]})
			}
		}
	}
	ops = patchNodeAffinity(ops, before.Affinity, after.Affinity)
	ops = patchList(ops, "/spec/tolerations", before.Tolerations, after.Tolerations)
	ops = patchList(ops, "/spec/topologySpreadConstraints", before.TopologySpreadConstraints, after.TopologySpreadConstraints)
	ops = append(ops, patchMap("labels", from.Metadata.Labels, to.Metadata.Labels, LabelSet{affinityclass.WorkloadLabel})...)
	return append(ops, patchMap("annotations", from.Metadata.Annotations, to.Metadata.Annotations, LabelSet{affinityclass.InjectedAnnotation})...)
}

func patchNodeAffinity(ops []PatchOp, before, after *affinityclass.Affinity) []PatchOp {
	const path = affinityPath + "/nodeAffinity"
	switch {
	case before == nil && after == nil:
	case before == nil:
		ops = append(ops, PatchOp{Op: "add", Path: affinityPath, Value: after})
	case after == nil:
		ops = append(ops, PatchOp{Op: "remove", Path: affinityPath})
	case before.NodeAffinity == nil && after.NodeAffinity == nil:
	case before.NodeAffinity == nil:
		ops = append(ops, PatchOp{Op: "add", Path: path, Value: after.NodeAffinity})
	case after.NodeAffinity == nil:
		ops = append(ops, PatchOp{Op: "remove", Path: path})
	default:
		switch had, want := before.NodeAffinity.Required, after.NodeAffinity.Required; {
		case sameTerms(had, want):
		case want == nil:
			ops = append(ops, PatchOp{Op: "remove", Path: path + "/" + requiredInPods})
		default:
			ops = append(ops, PatchOp{Op: "add", Path: path + "/" + requiredInPods, Value: want})
		}
		ops = patchList(ops, path+"/"+preferredForPods, before.NodeAffinity.Preferred, after.NodeAffinity.Preferred)
	}
	return ops
}

func sameTerms(a, b *corev1.NodeSelector) bool { return a == b || equality.Semantic.DeepEqual(a, b) }

// patchList appends to a list where that is enough, because replacing it would drop the fields that
// this version of the API types does not know.
func patchList[T any](ops []PatchOp, path string, before, after []T) []PatchOp {
	switch {
	case len(before) <= len(after) && (len(before) == 0 || equality.Semantic.DeepEqual(before, after[:len(before)])):
		return appendToList(ops, path, before, after[len(before):])
	case len(after) == 0:
		return append(ops, PatchOp{Op: "remove", Path: path})
	}
	return append(ops, PatchOp{Op: "add", Path: path, Value: after})
}
