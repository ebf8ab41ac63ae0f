package crd_test

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/config/crd"
)

// corpusCase is an entry in testdata/corpus.yaml.
type corpusCase struct {
	Name        string
	Object, Old json.RawMessage
	Want        []string
	Unreadable  bool
}

func readCorpus(t *testing.T) []corpusCase {
	t.Helper()
	text, err := os.ReadFile("testdata/corpus.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var all []corpusCase
	if err := yaml.UnmarshalStrict(text, &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func TestValidate_ReportsEveryInvalidField(t *testing.T) {
	for _, s := range readCorpus(t) {
		t.Run(s.Name, func(t *testing.T) {
			errs, err := crd.Validate(t.Context(), s.Object, s.Old)
			if (err != nil) != s.Unreadable {
				t.Fatalf("Validate returned error %v, want an error: %t", err, s.Unreadable)
			}
			var got []string
			for _, err := range errs {
				got = append(got, err.Field)
			}
			slices.Sort(got)
			want := slices.Sorted(slices.Values(s.Want))
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("invalid fields (-want +got): %s\n%v", diff, errs)
			}
		})
	}
}

// A class that was stored before a rule existed must still accept updates, such as a finalizer.
func TestValidate_UpdateKeepsUnchangedInvalidFields(t *testing.T) {
	class := func(finalizer, action, selector string) []byte {
		return fmt.Appendf(nil, `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1","finalizers":[%s]},`+
			`"spec":{"enforcementAction":%q,"nodeSelector":{"zone":%q}}}`, finalizer, action, selector)
	}
	stored := class("", "Maybe", "-")
	for name, tt := range map[string]struct {
		updated []byte
		want    int
	}{
		"a finalizer":             {class(`"affinity.cozystack.io/in-use"`, "Maybe", "-"), 0},
		"a valid action":          {class("", "Warn", "-"), 0},
		"another bad action":      {class("", "Perhaps", "-"), 2},
		"another bad value":       {class("", "Maybe", "--"), 1},
		"the same, as a creation": {nil, 2},
	} {
		object, old := tt.updated, stored
		if object == nil {
			object, old = stored, nil
		}
		if errs, err := crd.Validate(t.Context(), object, old); err != nil || len(errs) != tt.want {
			t.Errorf("%s: %v %v, want %d", name, err, errs, tt.want)
		}
	}
}

func TestValidate_RejectsUnknownKinds(t *testing.T) {
	for _, text := range []string{
		`{"apiVersion":"v1","kind":"Pod"}`, `{"apiVersion":"cozystack.io/v1beta1","kind":"AffinityClass"}`,
		`{"apiVersion":7}`, `[]`, `null`, `{`, ``,
	} {
		if _, err := crd.Validate(t.Context(), []byte(text), nil); err == nil {
			t.Errorf("no error for %s", text)
		}
	}
	class, tenant := []byte(`{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass"}`), []byte(`{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant"}`)
	if _, err := crd.Validate(t.Context(), class, tenant); err == nil {
		t.Error("no error for an update that changes the kind")
	}
}

func TestValidate_MaxAllowedClassesMatchesSchema(t *testing.T) {
	for count, want := range map[int]int{tenantv1.MaxAllowedClasses: 0, tenantv1.MaxAllowedClasses + 1: 2} {
		tenant := tenantv1.Tenant{TypeMeta: metav1.TypeMeta{APIVersion: tenantv1.GroupVersion.String(), Kind: "Tenant"}}
		tenant.Name = "acme"
		for i := range count {
			tenant.Spec.AllowedAffinityClasses = append(tenant.Spec.AllowedAffinityClasses, fmt.Sprint("dc", i))
		}
		text, err := json.Marshal(tenant)
		if err != nil {
			t.Fatal(err)
		}
		if errs, err := crd.Validate(t.Context(), text, nil); err != nil || len(errs) != want {
			t.Errorf("%d classes: %v %v", count, err, errs)
		}
	}
}
