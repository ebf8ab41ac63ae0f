package policy_test

import (
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// poolFor returns the exclusive class gpu, which lists the namespaces.
func poolFor(namespaces ...string) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}
	class.Spec.NodeSelector = map[string]string{"pool": "gpu"}
	class.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}, Namespaces: namespaces}
	return class
}

func TestNamespacePolicy_ClassListsNamespace(t *testing.T) {
	governed := policy.Namespace{Mode: policy.Deny}
	before := policy.New(poolFor()).
		WithNamespace("governed", governed).
		WithNamespace("other", governed).
		WithNamespace("defaulted", policy.Namespace{Mode: policy.Deny, DefaultClass: "gpu"}).
		WithNamespace("restricted", policy.Namespace{Mode: policy.Deny, Restricted: true, AllowedClasses: "dc1"}).
		WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "a"}).
		WithTenant(policy.Tenant{Namespace: "tenant-a", Name: "inherits"}).
		WithTenant(policy.Tenant{Namespace: "tenant-a", Name: "claims", Allowed: []string{"gpu"}}).
		WithTenant(policy.Tenant{Namespace: "tenant-a", Name: "listed", Allowed: []string{"gpu"}})
	listing := before.With(poolFor("ungoverned", "tenant-a-listed", "tenant-a", "restricted", "governed", "defaulted", "preview-*"))

	for namespace, want := range map[string]struct{ grants, allows bool }{
		"governed":          {grants: true, allows: true},
		"ungoverned":        {grants: true, allows: true},
		"defaulted":         {grants: true, allows: true},
		"restricted":        {grants: true},
		"other":             {allows: true},
		"tenant-a":          {grants: true, allows: true},
		"tenant-a-inherits": {allows: true},
		"tenant-a-claims":   {allows: true},
		"tenant-a-listed":   {grants: true, allows: true},
		"preview-7":         {grants: true, allows: true},
		"previews":          {allows: true},
	} {
		t.Run(namespace, func(t *testing.T) {
			before.NamespacePolicy(namespace) // fills the cache, which the snapshots share
			for name, s := range map[string]*policy.Snapshot{"original": listing, "recorded": listing.Basis().Snapshot()} {
				got := s.NamespacePolicy(namespace)
				if got.Grants("gpu") != want.grants || got.Allows("gpu") != want.allows {
					t.Errorf("%s: got %+v, want %+v", name, got, want)
				}
			}
			if before.NamespacePolicy(namespace).Grants("gpu") {
				t.Error("the grant reached an older snapshot")
			}
			if listing.With(poolFor()).NamespacePolicy(namespace).Grants("gpu") {
				t.Error("the grant outlived its entry in the list")
			}
		})
	}
}
