package v1alpha1_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

func TestNamespace_FromParentAndName(t *testing.T) {
	tests := []struct {
		name   string
		reason string
		parent string
		tenant string
		want   string // empty if the Tenant owns no namespace
	}{
		{name: "child of the root", parent: "tenant-root", tenant: "acme", want: "tenant-acme"},
		{name: "child of another tenant", parent: "tenant-acme", tenant: "web", want: "tenant-acme-web"},
		{name: "grandchild", parent: "tenant-acme-web", tenant: "eu", want: "tenant-acme-web-eu"},
		{name: "the root itself", parent: "tenant-root", tenant: "root", want: "tenant-root"},
		{name: "subtenant named root", parent: "tenant-acme", tenant: "root", want: "tenant-acme-root"},
		{name: "parent is not a tenant namespace", parent: "default", tenant: "acme"},
		{name: "parent is only the prefix", parent: "tenant-", tenant: "acme"},
		{name: "name with a dash", reason: "acme-web in tenant-root would collide with web in tenant-acme", parent: "tenant-root", tenant: "acme-web"},
		{name: "parent that no Tenant can own", parent: "tenant-root-acme", tenant: "web"},
		{name: "63 characters", parent: "tenant-root", tenant: strings.Repeat("a", 56), want: "tenant-" + strings.Repeat("a", 56)},
		{name: "64 characters", parent: "tenant-root", tenant: strings.Repeat("a", 57)},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got, owns := v1alpha1.Namespace(test.parent, test.tenant)
			if got != test.want || owns != (test.want != "") {
				t.Errorf("Namespace(%q, %q) = %q, %v, want %q; %s", test.parent, test.tenant, got, owns, test.want, test.reason)
			}
			if path := v1alpha1.Path(got); owns && (len(path) == 0 || path[len(path)-1] != got) {
				t.Errorf("the path to %s is %v", got, path)
			}
		})
	}
}

func TestPath_StartsAtRoot(t *testing.T) {
	tests := map[string][]string{
		"tenant-root":                       {"tenant-root"},
		"tenant-acme":                       {"tenant-root", "tenant-acme"},
		"tenant-acme-web":                   {"tenant-root", "tenant-acme", "tenant-acme-web"},
		"tenant-acme-root":                  {"tenant-root", "tenant-acme", "tenant-acme-root"},
		"tenant-root-acme":                  nil,
		"tenant-":                           nil,
		"tenant":                            nil,
		"tenants-acme":                      nil,
		"tenant-acme-":                      nil,
		"tenant-acme--web":                  nil,
		"tenant-Acme":                       nil,
		"":                                  nil,
		"kube-system":                       nil,
		"tenant-" + strings.Repeat("a", 57): nil,
	}
	for namespace, want := range tests {
		if diff := cmp.Diff(want, v1alpha1.Path(namespace)); diff != "" {
			t.Errorf("the path to %q (-want +got):\n%s", namespace, diff)
		}
	}
}

func TestTop_ReturnsTopLevelTenant(t *testing.T) {
	for namespace, want := range map[string]string{
		"tenant-acme": "tenant-acme", "tenant-acme-web": "tenant-acme", "tenant-acme-web-eu": "tenant-acme",
		"tenant-root": "tenant-root", "kube-system": "kube-system", "tenant-root-acme": "tenant-root-acme", "": "",
	} {
		if got := v1alpha1.Top(namespace); got != want {
			t.Errorf("Top(%q) = %q, want %q", namespace, got, want)
		}
	}
}
