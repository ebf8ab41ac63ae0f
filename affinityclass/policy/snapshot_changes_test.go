package policy_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func TestSnapshot_SameFor(t *testing.T) {
	const namespace = "tenant-a-b"
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "dc1"}}
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{"importer"}, Reason: "imports disks"}}
	earlier := policy.New(class).WithNamespace(namespace, policy.Namespace{Mode: policy.Deny})

	for change, tc := range map[string]struct {
		after                *policy.Snapshot
		sameFor, sameClasses bool
	}{
		"the status of a class": {earlier.With(class), true, true},
		"another namespace":     {earlier.WithNamespace("other", policy.Namespace{Mode: policy.Deny}), true, true},
		"another tenant":        {earlier.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "other"}), true, true},
		"a class":               {earlier.Without("dc1"), false, false},
		"an exemption":          {earlier.WithExemption(exemption), false, true},
		"its settings":          {earlier.WithNamespace(namespace, policy.Namespace{Mode: policy.Warn}), false, true},
		"an ancestor's Tenant":  {earlier.WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a"}), false, true},
	} {
		sameFor, sameClasses := tc.after.SameFor(namespace, earlier), tc.after.SameClasses(earlier)
		if sameFor != tc.sameFor || sameClasses != tc.sameClasses {
			t.Errorf("after a change of %s: SameFor is %t and SameClasses is %t, want %t and %t", change, sameFor, sameClasses, tc.sameFor, tc.sameClasses)
		}
	}

	if earlier.WithNamespace("shop", policy.Namespace{Mode: policy.Warn}).SameFor("shop", earlier) {
		t.Error("SameFor ignores the settings of a namespace that belongs to no tenant")
	}
}
