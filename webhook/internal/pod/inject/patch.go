package inject

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// JSON pointers and field names of the affinity term lists.
const (
	affinityPath   = "/spec/affinity"
	withPath       = affinityPath + "/podAffinity"     // for the "with" tags of binary affinity
	withoutPath    = affinityPath + "/podAntiAffinity" // for its "without" tags
	requiredField  = "requiredDuringSchedulingIgnoredDuringExecution"
	preferredField = "preferredDuringSchedulingIgnoredDuringExecution"
)

// schedulingPatch returns the operations that turn one Pod into another. It compares only the fields that an
// injection can change.
func schedulingPatch(from, to *decoded.Pod) []patch.Op {
	before, after := &from.Spec, &to.Spec
	ops := patchNodeSelector(before.NodeSelector, after.NodeSelector)
	ops = patchNodeAffinity(ops, before.Affinity, after.Affinity)
	ops = patch.List(ops, "/spec/tolerations", before.Tolerations, after.Tolerations)
	ops = patch.List(ops, "/spec/topologySpreadConstraints", before.TopologySpreadConstraints, after.TopologySpreadConstraints)
	if to.HasPlaceholders() {
		for i := range ops {
			if ops[i].Value != nil {
				ops[i].Value = decoded.WithUnknownFields(ops[i].Value)
			}
		}
	}

	// An injection writes one label and one annotation. patch.Map compares only the keys that it is given.
	ops = append(ops, patch.Map("labels", from.Metadata.Labels, to.Metadata.Labels, decoded.LabelSet{affinityclass.WorkloadLabel})...)
	return append(ops, patch.Map("annotations", from.Metadata.Annotations, to.Metadata.Annotations, decoded.LabelSet{affinityclass.InjectedAnnotation})...)
}

// patchNodeSelector returns the operations that change one nodeSelector into another.
func patchNodeSelector(before, after map[string]string) []patch.Op {
	const path = "/spec/nodeSelector"
	// A JSON patch cannot add a key to a map that does not exist.
	if len(before) == 0 && len(after) > 0 {
		return []patch.Op{{Op: "add", Path: path, Value: after}}
	}

	var ops []patch.Op
	for _, key := range slices.Sorted(maps.Keys(before)) {
		if _, kept := after[key]; !kept {
			ops = append(ops, patch.Op{Op: "remove", Path: patch.Pointer(path, key)})
		}
	}
	for _, key := range slices.Sorted(maps.Keys(after)) {
		if value, had := before[key]; !had || value != after[key] {
			ops = append(ops, patch.Op{Op: "add", Path: patch.Pointer(path, key), Value: after[key]})
		}
	}
	return ops
}

// patchNodeAffinity appends the operations that change the node affinity. A JSON patch cannot add a field below a
// missing parent, so the function descends only as far as both sides exist.
func patchNodeAffinity(ops []patch.Op, before, after *affinityclass.Affinity) []patch.Op {
	switch {
	case before == nil && after == nil:
		return ops
	case before == nil:
		return append(ops, patch.Op{Op: "add", Path: affinityPath, Value: after})
	case after == nil:
		return append(ops, patch.Op{Op: "remove", Path: affinityPath})
	}

	const path = affinityPath + "/nodeAffinity"
	had, want := before.NodeAffinity, after.NodeAffinity
	switch {
	case had == nil && want == nil:
		return ops
	case had == nil:
		return append(ops, patch.Op{Op: "add", Path: path, Value: want})
	case want == nil:
		return append(ops, patch.Op{Op: "remove", Path: path})
	}

	if !decoded.SameTerms(had.Required, want.Required) {
		if want.Required == nil {
			ops = append(ops, patch.Op{Op: "remove", Path: path + "/" + requiredField})
		} else {
			ops = append(ops, patch.Op{Op: "add", Path: path + "/" + requiredField, Value: want.Required})
		}
	}
	return patch.List(ops, path+"/"+preferredField, had.Preferred, want.Preferred)
}
