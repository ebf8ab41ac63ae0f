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

// PatchOp is one operation of a JSON patch (RFC 6902).
type PatchOp struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value,omitzero"` // an empty one is one
	// Key is of the one label or annotation that is changed; empty for other changes.
	Key string `json:"-"`
}

// LabelSet says which of the derived labels are ours to set and to remove.
type LabelSet []string

// ApplicationLabels are derived from the release. Where another lineage webhook
// of the cluster sets them, they are not ours.
func ApplicationLabels() LabelSet {
	return LabelSet{lineage.LabelApplicationGroup, lineage.LabelApplicationKind, lineage.LabelApplicationName}
}

// ClassLabels is the label derived from the class.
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
	if req.mirror() {
		return nil, nil
	}
	found := r.find(ctx, req, r.begin(req.Namespace))
	have, want := req.Pod.Metadata.Labels, found.labels()
	if !slices.ContainsFunc(req.Pod.Metadata.OwnerReferences, controls) {
		return patch("labels", have, want, keep), nil
	}
	var missing LabelSet
	for _, key := range keep {
		value, present := have[key]
		derived, known := want[key]
		switch {
		case !present:
			missing = append(missing, key)
		case found.unresolved() || known && value == derived:
		case known:
			warnings = append(warnings, clip(fmt.Sprintf("label %s is %q, but the Pod's release gives %q; %s", key, quoted(value), derived, labelIgnored)))
		default:
			warnings = append(warnings, clip(fmt.Sprintf("label %s is %q, but no release gives the Pod that label; %s", key, quoted(value), labelIgnored)))
		}
	}
	return patch("labels", have, want, missing), warnings
}

const labelIgnored = "it is kept for the controller's selector and does not affect the AffinityClass"

// labels are what can be derived for certain: nothing from several releases.
func (p *podReview) labels() map[string]string {
	resolved, ok := p.outcome.(lineage.Resolved)
	if !ok {
		return nil
	}
	labels := map[string]string{}
	for _, key := range ApplicationLabels() {
		if value := resolved.Release.Labels[key]; value != "" {
			labels[key] = labelValue(value)
		}
	}
	if len(p.classes) == 1 && policy.MalformedName(p.classes[0]) == "" {
		labels[policy.ClassLabel] = p.classes[0]
	}
	return labels
}

// patch names only what changes of the keys in keep, in a map of the metadata.
func patch(field string, have, want map[string]string, keep LabelSet) []PatchOp {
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
	return parent + "/" + inPointer.Replace(key)
}

const maxLabelValue = 63 // characters; k8s.io/apimachinery validation.LabelValueMaxLength

// labelValue shortens a value to what a label can hold, the same way every
// time: its head and a digest of the whole.
func labelValue(value string) string {
	if len(value) <= maxLabelValue {
		return value
	}
	digest := sha256.Sum256([]byte(value))
	head := strings.TrimRight(value[:maxLabelValue-9], "-_.")
	return head + "-" + hex.EncodeToString(digest[:4])
}

// inPointer escapes a key for a JSON pointer (RFC 6901).
var inPointer = strings.NewReplacer("~", "~0", "/", "~1")
