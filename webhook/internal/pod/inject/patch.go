package inject

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// JSON pointers and field names of the affinity term lists.
const (
	affinityPath   = "/spec/affinity"
	withPath       = affinityPath + "/podAffinity"
	withoutPath    = affinityPath + "/podAntiAffinity"
	requiredField  = "requiredDuringSchedulingIgnoredDuringExecution"
	preferredField = "preferredDuringSchedulingIgnoredDuringExecution"
)

// schedulingPatch returns the operations that give one Pod the injectable fields of another.
func schedulingPatch(from, to *decoded.Pod) (ops []patch.Op) {
	before, after := &from.Spec, &to.Spec
	if len(before.NodeSelector) == 0 && len(after.NodeSelector) > 0 {
		ops = append(ops, patch.Op{Op: "add", Path: "/spec/nodeSelector", Value: after.NodeSelector})
	} else {
		for _, key := range slices.Sorted(maps.Keys(before.NodeSelector)) {
			if _, kept := after.NodeSelector[key]; !kept {
				ops = append(ops, patch.Op{Op: "remove", Path: patch.Pointer("/spec/nodeSelector", key)})
			}
		}
		for _, key := range slices.Sorted(maps.Keys(after.NodeSelector)) {
			if value, had := before.NodeSelector[key]; !had || value != after.NodeSelector[key] {
				ops = append(ops, patch.Op{Op: "add", Path: patch.Pointer("/spec/nodeSelector", key), Value: after.NodeSelector[key]})
			}
		}
	}
	ops = patchNodeAffinity(ops, before.Affinity, after.Affinity)
	ops = patch.List(ops, "/spec/tolerations", before.Tolerations, after.Tolerations)
	ops = patch.List(ops, "/spec/topologySpreadConstraints", before.TopologySpreadConstraints, after.TopologySpreadConstraints)
	ops = append(ops, patch.Map("labels", from.Metadata.Labels, to.Metadata.Labels, decoded.LabelSet{affinityclass.WorkloadLabel})...)
	return append(ops, patch.Map("annotations", from.Metadata.Annotations, to.Metadata.Annotations, decoded.LabelSet{affinityclass.InjectedAnnotation})...)
}

func patchNodeAffinity(ops []patch.Op, before, after *affinityclass.Affinity) []patch.Op {
	const path = affinityPath + "/nodeAffinity"
	switch {
	case before == nil && after == nil:
	case before == nil:
		ops = append(ops, patch.Op{Op: "add", Path: affinityPath, Value: after})
	case after == nil:
		ops = append(ops, patch.Op{Op: "remove", Path: affinityPath})
	case before.NodeAffinity == nil && after.NodeAffinity == nil:
	case before.NodeAffinity == nil:
		ops = append(ops, patch.Op{Op: "add", Path: path, Value: after.NodeAffinity})
	case after.NodeAffinity == nil:
		ops = append(ops, patch.Op{Op: "remove", Path: path})
	default:
		had, want := before.NodeAffinity.Required, after.NodeAffinity.Required
		switch {
		case decoded.SameTerms(had, want):
		case want == nil:
			ops = append(ops, patch.Op{Op: "remove", Path: path + "/" + requiredField})
		default:
			ops = append(ops, patch.Op{Op: "add", Path: path + "/" + requiredField, Value: want})
		}
		ops = patch.List(ops, path+"/"+preferredField, before.NodeAffinity.Preferred, after.NodeAffinity.Preferred)
	}
	return ops
}
