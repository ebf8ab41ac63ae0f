package state

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// A namespace update waits for the placement lock, and must not hold the policy lock meanwhile.
func TestState_SlowPreviewDoesNotBlockPolicyUpdates(t *testing.T) {
	s := New(Options{Extent: Previews})
	s.Placed(func(*placement.Snapshot) {
		go s.MarkRead(StorageClass, "")
		go func() {
			_ = s.Set(Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "new", Labels: map[string]string{"affinity.cozystack.io/enforce": "deny"}}})
		}()
		harness.Holds(t, "the namespace is governed", func() bool { return s.Changes() == 1 })
		go func() {
			_ = s.Set(Tenant, &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "a"}})
		}()
		harness.Holds(t, "the Tenant is known", func() bool { return s.Changes() == 2 })
	})
}
