package change

import (
	"encoding/json"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
)

// raisedQuota returns a ResourceQuota after an edit that only raises or removes limits, and nil after any other edit.
// Such an edit cannot harm the workloads that the scan does not simulate.
func raisedQuota(stored, d *manifest.Document) *corev1.ResourceQuota {
	merger := &apply.Merger{}
	merged, err := merger.Merge(stored.JSON, d)
	if merger.Unclear != nil { // assume the worse case, in which the omitted limits stay
		merged, err = (&apply.Merger{Patch: true}).Merge(stored.JSON, d)
	}
	var before, after corev1.ResourceQuota
	if err != nil || json.Unmarshal(stored.JSON, &before) != nil || json.Unmarshal(merged, &after) != nil {
		return nil
	}

	for name, limit := range after.Spec.Hard {
		if old, wasLimited := before.Spec.Hard[name]; !wasLimited || limit.Cmp(old) < 0 {
			return nil
		}
	}
	before.Spec.Hard = after.Spec.Hard
	if keepsScopes := equality.Semantic.DeepEqual(before.Spec, after.Spec); !keepsScopes {
		return nil
	}

	after.Status.Hard = after.Spec.Hard // the quota controller copies the limits
	return &after
}
