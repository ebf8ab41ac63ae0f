package v1alpha1_test

import (
	"encoding/json"
	"testing"

	experiment "github.com/go-json-experiment/json"
	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
)

func newTenant(name, byDefault string, allowed []string) *v1alpha1.Tenant {
	return &v1alpha1.Tenant{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "tenant-root"},
		Spec:       v1alpha1.TenantSpec{AllowedAffinityClasses: allowed, DefaultAffinityClass: byDefault},
	}
}

// roundTrips encode and decode a TenantList in each way that clients do.
var roundTrips = map[string]func(in, out *v1alpha1.TenantList) error{
	"JSON": func(in, out *v1alpha1.TenantList) error {
		text, err := json.Marshal(in)
		if err != nil {
			return err
		}
		return json.Unmarshal(text, out)
	},
	"JSON v2": func(in, out *v1alpha1.TenantList) error {
		text, err := json.Marshal(in)
		if err != nil {
			return err
		}
		return experiment.Unmarshal(text, out)
	},
	"YAML": func(in, out *v1alpha1.TenantList) error {
		text, err := yaml.Marshal(in)
		if err != nil {
			return err
		}
		return yaml.UnmarshalStrict(text, out)
	},
	"unstructured": func(in, out *v1alpha1.TenantList) error {
		content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(in)
		if err != nil {
			return err
		}
		return runtime.DefaultUnstructuredConverter.FromUnstructured(content, out)
	},
	"a deep copy": func(in, out *v1alpha1.TenantList) error {
		*out = *in.DeepCopy()
		return nil
	},
}

func TestTenant_RoundTripKeepsEmptyAndAbsentListsDistinct(t *testing.T) {
	lists := map[string][]string{"absent": nil, "empty": {}, "with classes": {"dc1", "dc2"}}
	for encoding, roundTrip := range roundTrips {
		for kind, list := range lists {
			t.Run(kind+" through "+encoding, func(t *testing.T) {
				was := &v1alpha1.TenantList{Items: []v1alpha1.Tenant{*newTenant("acme", "", list), *newTenant("web", "dc1", list)}}
				var is v1alpha1.TenantList
				if err := roundTrip(was, &is); err != nil {
					t.Fatal(err)
				}
				if diff := cmp.Diff(was, &is); diff != "" {
					t.Errorf("round trip changed the list (-was +is):\n%s", diff)
				}
			})
		}
	}
}

func TestTenantSpec_JSON(t *testing.T) {
	text, err := json.Marshal(newTenant("acme", "", nil).Spec)
	if err != nil || string(text) != "{}" {
		t.Errorf("a spec without fields is written as %s, %v", text, err)
	}
	var got v1alpha1.Tenant
	if err := json.Unmarshal([]byte(`{"spec":{"etcd":true,"allowedAffinityClasses":[]}}`), &got); err != nil {
		t.Fatal(err)
	}
	if got.Spec.AllowedAffinityClasses == nil || len(got.Spec.AllowedAffinityClasses) != 0 {
		t.Errorf("an empty list beside a field of the platform became %#v", got.Spec.AllowedAffinityClasses)
	}
}

func TestTenant_DeepCopySharesNoMemory(t *testing.T) {
	original := newTenant("acme", "dc1", []string{"dc1"})
	original.DeepCopy().Spec.AllowedAffinityClasses[0] = "dc2"
	if got := original.Spec.AllowedAffinityClasses[0]; got != "dc1" {
		t.Errorf("modifying the copy changed the original: %s", got)
	}
}

func TestAddToScheme_RegistersTenants(t *testing.T) {
	scheme := runtime.NewScheme()
	if err := v1alpha1.AddToScheme(scheme); err != nil {
		t.Fatal(err)
	}
	for _, kind := range []string{"Tenant", "TenantList"} {
		if !scheme.Recognizes(v1alpha1.GroupVersion.WithKind(kind)) {
			t.Errorf("the scheme does not know %s", kind)
		}
	}
}
