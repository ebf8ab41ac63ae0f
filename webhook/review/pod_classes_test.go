package review_test

import (
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// A release that was stored before its namespace was governed has no class label yet.
func TestPod_UsesNamedClassBeforeDerivation(t *testing.T) {
	for _, tt := range []struct {
		name, zone   string
		named, label string
		want         review.Reason
	}{
		{"inside", "dc1", "dc1", "", review.ContractKept},
		{"outside", "dc2", "dc1", "", review.ContractBroken},
		{"of a class that does not exist", "dc1", "dc9", "", review.ClassNotFound},
		{"of what can be no class", "dc1", lineage.NoClassName, "", review.ClassMalformed},
		{"of another class since", "dc2", "dc2", "dc1", review.ContractKept},
		{"and of what may still run", "dc1", "dc2", "dc1", review.ClassChanging},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w, req := shop()
			r := release("web", tt.label)
			r.Release.Class = tt.named
			if tt.label != "" {
				r.Annotations = map[string]string{policy.SourceAnnotation: string(policy.Explicit)}
			}
			w.cached["HelmRelease/web"] = r
			req.Pod.Spec.NodeSelector["zone"] = tt.zone
			if v := evaluatePod(w, req); v.Reason != tt.want {
				t.Errorf("got %s %s: %s", v.Kind, v.Reason, v.Message)
			}
		})
	}
}
