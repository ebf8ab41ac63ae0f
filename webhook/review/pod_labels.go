package review

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file computes the application and AffinityClass labels of a Pod, and the JSON patch that
// sets them.

// PatchOp is one operation of a JSON patch (RFC 6902).
type PatchOp struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitzero"` // an empty but non-nil value is kept
	// Key is the label or annotation that the operation changes. It is empty for other operations.
	Key string `json:"-"`
}

// LabelSet lists the derived labels that the server manages.
type LabelSet []string

// ApplicationLabels returns the labels that are copied from the release. The server leaves them
// alone if another lineage webhook sets them.
func ApplicationLabels() LabelSet {
	return LabelSet{lineage.LabelApplicationGroup, lineage.LabelApplicationKind, lineage.LabelApplicationName}
}

// ClassLabels returns the label that holds the class name.
func ClassLabels() LabelSet { return LabelSet{policy.ClassLabel} }

// Labels returns the patch of DeriveLabels without its warnings.
func (r *Reviewer) Labels(ctx context.Context, req *Request, keep LabelSet) []PatchOp {
	ops, _ := r.DeriveLabels(ctx, req, keep)
	return ops
}

// DeriveLabels returns the patch that gives a Pod the labels of its release and class, for the
// keys in keep. It never denies.
//
// On a Pod without a controller, wrong values are replaced or removed. A Pod with a controller
// keeps the labels that it arrived with: they may be part of the controller's selector, and a
// controller that does not see its Pods creates more without end. A mismatch is a warning there.
func (r *Reviewer) DeriveLabels(ctx context.Context, req *Request, keep LabelSet) (ops []PatchOp, warnings []string) {
	if req.isMirrorPod() {
		return nil, nil
	}
	found := r.findClasses(ctx, req, r.begin(req.Namespace))
	if policies, err := r.policies.Current(ctx, req.Namespace); err == nil {
		found.resolve(policies)
	}
	return found.labelPatch(keep)
}

func (p *podReview) labelPatch(keep LabelSet) (ops []PatchOp, warnings []string) {
	have, want := p.request.Pod.Metadata.Labels, p.derivedLabels()
	if !slices.ContainsFunc(p.request.Pod.Metadata.OwnerReferences, controls) {
		return patchMap("labels", have, want, keep), nil
	}
	var missing LabelSet
	for _, key := range keep {
		value, present := have[key]
		derived, known := want[key]
		switch {
		case !present:
			missing = append(missing, key)
		case p.unresolved() || known && value == derived:
		case known:
			warnings = append(warnings, clip(fmt.Sprintf("label %s is %q, but the Pod's release gives %q; %s", key, quoted(value), derived, labelIgnored)))
		default:
			warnings = append(warnings, clip(fmt.Sprintf("label %s is %q, but no release gives the Pod that label; %s", key, quoted(value), labelIgnored)))
		}
	}
	return patchMap("labels", have, want, missing), warnings
}

const labelIgnored = "the label is kept because the controller may select on it, and it does not affect placement"

// derivedLabels returns the labels of the Pod's release and class. The class label has the release's
// class if there is one, and otherwise the annotated or default class. A Pod of several releases, or
// with an unresolved owner, gets none.
func (p *podReview) derivedLabels() map[string]string {
	labels := map[string]string{}
	switch outcome := p.outcome.(type) {
	case lineage.Resolved:
		for _, key := range ApplicationLabels() {
			if value := outcome.Release.Labels[key]; value != "" {
				labels[key] = labelValue(value)
			}
		}
	case lineage.Unmanaged:
	default:
		return nil
	}
	if len(p.classes) > 0 && policy.MalformedName(p.classes[0]) == "" && !slices.Contains(p.forbidden, p.classes[0]) {
		labels[policy.ClassLabel] = p.classes[0]
	}
	return labels
}

// patchMap returns the operations that bring the keys in keep to their wanted values in a metadata
// map.
func patchMap(field string, have, want map[string]string, keep LabelSet) []PatchOp {
	path := "/metadata/" + field
	var ops []PatchOp
	set := map[string]string{}
	for _, key := range keep {
		value, wanted := want[key]
		old, present := have[key]
		switch {
		case wanted && (!present || old != value):
			set[key] = value
		case !wanted && present:
			ops = append(ops, PatchOp{Op: "remove", Path: pathOf(path, key), Key: key})
		}
	}
	if len(set) > 0 && have == nil {
		return []PatchOp{{Op: "add", Path: path, Value: set}}
	}
	for _, key := range slices.Sorted(maps.Keys(set)) {
		ops = append(ops, PatchOp{Op: "add", Path: pathOf(path, key), Value: set[key], Key: key})
	}
	return ops
}

func pathOf(parent, key string) string {
	return parent + "/" + pointerEscaper.Replace(key)
}

const maxLabelValue = 63 // characters; k8s.io/apimachinery validation.LabelValueMaxLength

// labelValue shortens a value to the length of a label value, using a prefix and a stable hash.
func labelValue(value string) string {
	if len(value) <= maxLabelValue {
		return value
	}
	digest := sha256.Sum256([]byte(value))
	head := strings.TrimRight(value[:maxLabelValue-9], "-_.")
	return head + "-" + hex.EncodeToString(digest[:4])
}

// pointerEscaper escapes a key for a JSON pointer (RFC 6901).
var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")
