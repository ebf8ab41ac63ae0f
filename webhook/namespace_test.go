package webhook_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

const namespaceReview = `{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview","request":{"uid":"u1",
"resource":{"version":"v1","resource":"namespaces"},"operation":"CREATE","object":{"metadata":{"name":%q,"labels":{%s},"annotations":{%s}}}}}`

func TestValidateNamespace_WarnsAndAdmits(t *testing.T) {
	class := func(name string) *v1alpha1.AffinityClass {
		return objects.Class(name, map[string]string{"zone": name})
	}
	gpu := class("gpu")
	gpu.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "gpu", Effect: "NoSchedule"}}, Namespaces: []string{"ml"}}
	retired := class("retired")
	retired.DeletionTimestamp = &retired.CreationTimestamp
	policies := policy.New(class("dc1"), class("dc2"), gpu, retired).WithTenant(policy.Tenant{Namespace: "tenant-root", Name: "acme", Allowed: []string{"dc1"}})
	s := newServer(releaseInDC1)
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policies}, review.Options{})
	handler := webhook.ValidateNamespace(s.config, policy.Scope{Excluded: []string{"kube-system"}})
	pair := func(key, value string) string { return fmt.Sprintf("%q:%q", key, value) }
	governed := pair(policy.EnforceLabel, "deny")
	for _, tt := range []struct{ name, namespace, labels, annotations, want string }{
		{"usable classes", "shop", governed, pair(policy.AllowedClassesAnnotation, "dc1, dc2"), ""},
		{"a missing default", "shop", governed, pair(policy.DefaultClassAnnotation, "dc3"), "has the default class dc3, which does not exist"},
		{"a reserved default", "shop", governed, pair(policy.DefaultClassAnnotation, "gpu"), "gpu, which is reserved for other namespaces"},
		{"a default that lists it", "ml", governed, pair(policy.DefaultClassAnnotation, "gpu"), ""},
		{"a default that it allows", "shop", governed, pair(policy.DefaultClassAnnotation, "gpu") + "," + pair(policy.AllowedClassesAnnotation, "gpu"), ""},
		{"a misspelled class of the Tenant", "tenant-acme", governed, pair(policy.DefaultClassAnnotation, "dc-1"), "correct the name to dc1,"},
		{"a misspelled key", "shop", governed, pair("affinity.cozystack.io/allowed-class", "dc1"), policy.AllowedClassesAnnotation},
		{"a missing allowed class", "shop", governed, pair(policy.AllowedClassesAnnotation, "dc1,dc3"), "allows class dc3, which does not exist"},
		{"outside the Tenant's list", "tenant-acme", governed, pair(policy.AllowedClassesAnnotation, "dc1,dc2"), "does not allow AffinityClass dc2"},
		{"not governed", "shop", pair(policy.InjectLabel, "true"), "", policy.EnforceLabel},
		{"excluded", "kube-system", governed, pair(policy.DefaultClassAnnotation, "dc1"), "excludedNamespaces"},
		{"a label for an annotation", "shop", pair(policy.DefaultClassAnnotation, "dc1"), "", "as an annotation"},
		{"an annotation for a label", "shop", governed, pair(policy.InjectLabel, "true"), "as a label"},
		{"the key of workloads", "shop", governed, pair(policy.ClassAnnotation, "dc1"), policy.DefaultClassAnnotation},
		{"restricted, but not governed", "shop", "", pair(policy.AllowedClassesAnnotation, "dc1"), "(allowed: dc1), but it is not governed"},
		{"a default that is being deleted", "shop", governed, pair(policy.DefaultClassAnnotation, "retired"), "retired is being deleted"},
		{"a reserved default outside the Tenant's list", "tenant-acme", governed, pair(policy.DefaultClassAnnotation, "gpu"), "does not allow AffinityClass gpu"},
	} {
		got := decodeResponse(t, post(t, handler, fmt.Sprintf(namespaceReview, tt.namespace, tt.labels, tt.annotations)))
		if !got.Allowed || len(got.Warnings) != min(len(tt.want), 1) || !strings.Contains(strings.Join(got.Warnings, ""), tt.want) {
			t.Errorf("%s: allowed %v with the warnings %q, want %q", tt.name, got.Allowed, got.Warnings, tt.want)
		}
	}
}

func TestValidateNamespace_CountsOmittedWarnings(t *testing.T) {
	s := newServer(releaseInDC1)
	s.config.Reviewer = review.New(review.Files(getter(releaseInDC1)), fixed.Policies{Policy: policy.New()}, review.Options{})
	labels := fmt.Sprintf("%q:%q", policy.EnforceLabel, "deny")
	annotations := fmt.Sprintf("%q:%q", policy.AllowedClassesAnnotation, "a,b,c,d,e,f,g,h,i,j,k,l")

	handler := webhook.ValidateNamespace(s.config, policy.Scope{})
	got := decodeResponse(t, post(t, handler, fmt.Sprintf(namespaceReview, "shop", labels, annotations))).Warnings
	if len(got) != 8 || !strings.Contains(got[7], "5 more warnings") {
		t.Errorf("want seven missing classes and a count of the other five, got %q", got)
	}
}
