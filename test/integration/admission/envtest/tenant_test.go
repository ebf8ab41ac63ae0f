package envtest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

func newTenant(name, byDefault string, allowed ...string) *tenantv1.Tenant {
	return &tenantv1.Tenant{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "default"},
		Spec:       tenantv1.TenantSpec{AllowedAffinityClasses: allowed, DefaultAffinityClass: byDefault},
	}
}

func classNames(count int) []string {
	names := make([]string, count)
	for i := range names {
		names[i] = strings.Repeat("n", 60) + fmt.Sprintf("%03d", i)
	}
	return names
}

func TestValidationParity_Tenants(t *testing.T) {
	t.Parallel()
	c := adminClient(t)
	for _, test := range []validationCase{
		{name: "a plain tenant", object: newTenant("acme", "dc1", "dc1", "dc2")},
		{name: "one without restriction", object: newTenant("acme", "")},
		{name: "a name that begins with a digit", object: newTenant("3com", "")},
		{name: "a name of 63 characters", object: newTenant(strings.Repeat("a", 63), "")},
		{name: "a name of 64 characters", object: newTenant(strings.Repeat("a", 64), ""), wantErr: "DNS label without dashes"},
		{name: "a name with a dash", object: newTenant("acme-web", ""), wantErr: "DNS label without dashes"},
		{name: "a name with a dot", object: newTenant("acme.web", ""), wantErr: "DNS label without dashes"},
		{name: "256 classes with the longest names", object: newTenant("acme", "", classNames(256)...)},
		{name: "257 classes", object: newTenant("acme", "", classNames(257)...), wantErr: "must have at most 256 items"},
		{name: "a class twice", object: newTenant("acme", "", "dc1", "dc1"), wantErr: "spec.allowedAffinityClasses[1]: Duplicate"},
		{name: "a pattern", object: newTenant("acme", "", "dc*"), wantErr: "every class must be the name of an AffinityClass"},
		{name: "an empty class", object: newTenant("acme", "", ""), wantErr: "every class must be the name of an AffinityClass"},
		{name: "a class of 64 characters", object: newTenant("acme", "", strings.Repeat("a", 64)), wantErr: "may not be more than 63"},
		{name: "a default in capitals", object: newTenant("acme", "DC1"), wantErr: "the default must be the name of an AffinityClass"},
		{name: "a default of 64 characters", object: newTenant("acme", strings.Repeat("a", 64)), wantErr: "may not be more than 63"},
	} {
		test.check(t, c)
	}
}

// An empty list and an absent list are different policies, and a platform may add its own fields.
func TestTenant_KeepsEmptyListAndUnknownFields(t *testing.T) {
	c := adminClient(t)
	for name, spec := range map[string]map[string]any{
		"absent":  {"etcd": true, "resourceQuotas": map[string]any{"cpu": "4"}},
		"empty":   {"allowedAffinityClasses": []any{}, "etcd": true},
		"classes": {"allowedAffinityClasses": []any{"dc2", "dc1"}, "defaultAffinityClass": "dc1"},
	} {
		created := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
		created.SetGroupVersionKind(tenantv1.GroupVersion.WithKind("Tenant"))
		created.SetNamespace("default")
		created.SetName(name)
		createForTest(t, c, created)
		stored := &unstructured.Unstructured{Object: map[string]any{}}
		stored.SetGroupVersionKind(created.GroupVersionKind())
		var typed tenantv1.Tenant
		for _, into := range []client.Object{stored, &typed} {
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(created), into); err != nil {
				t.Fatal(err)
			}
		}
		if diff := cmp.Diff(any(spec), stored.Object["spec"]); diff != "" {
			t.Errorf("%s: the API server keeps (-written +stored):\n%s", name, diff)
		}
		if list := typed.Spec.AllowedAffinityClasses; (list == nil) != (name == "absent") {
			t.Errorf("%s: the list is read as %#v", name, list)
		}
	}
	for name, want := range map[string]map[string]any{
		"absent":  {"Name": "absent", "Allowed": nil, "Default": nil},
		"empty":   {"Name": "empty", "Allowed": "[]", "Default": nil},
		"classes": {"Name": "classes", "Allowed": `["dc2","dc1"]`, "Default": "dc1"},
	} {
		if diff := cmp.Diff(want, tableRowAt(t, "/apis/apps.cozystack.io/v1alpha1/namespaces/default/tenants/"+name)); diff != "" {
			t.Errorf("columns (-want +got):\n%s", diff)
		}
	}
}

// Null means absent, as elsewhere in Kubernetes and in Helm values.
func TestTenant_NullListIsAbsent(t *testing.T) {
	null := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"allowedAffinityClasses": nil, "etcd": true}}}
	null.SetGroupVersionKind(tenantv1.GroupVersion.WithKind("Tenant"))
	null.SetNamespace("default")
	null.SetName("null")
	createForTest(t, adminClient(t), null)
	if diff := cmp.Diff(any(map[string]any{"etcd": true}), null.Object["spec"]); diff != "" {
		t.Errorf("stored spec (-want +got):\n%s", diff)
	}
}
