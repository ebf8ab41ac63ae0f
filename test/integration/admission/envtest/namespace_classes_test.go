package envtest

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	inject         = "affinity.cozystack.io/inject"
	defaultClass   = "affinity.cozystack.io/default-class"
	allowedClasses = "affinity.cozystack.io/allowed-classes"
)

func annotatedNamespace(name string, annotations map[string]string) *corev1.Namespace {
	made := namespace(name, nil)
	made.Annotations = annotations
	return made
}

func TestNamespaceClasses_OnlyAuthorizedUsersMayChange(t *testing.T) {
	installPolicies(t)
	stored := annotatedNamespace("classes-guarded", map[string]string{defaultClass: "dc1", allowedClasses: "dc1,dc2"})
	if err := adminClient(t).Create(t.Context(), stored); err != nil {
		t.Fatal(err)
	}
	somebody, owner := clientAs(t, "somebody", writers), clientAs(t, "class-owner", classCreators, writers)
	for _, tt := range []namespaceWrite{
		{name: "another annotation", change: set("note", "a")},
		{name: "another default", change: set(defaultClass, "dc2"), protected: true},
		{name: "no default", change: without(defaultClass), protected: true},
		{name: "a longer list", change: set(allowedClasses, "dc1,dc2,gpu"), protected: true},
		{name: "no annotations", change: func(annotations map[string]string) { clear(annotations) }, protected: true},
	} {
		for _, path := range []string{"", "status", "finalize"} {
			update := func(c client.Client) error {
				changed := stored.DeepCopy()
				tt.change(changed.Annotations)
				if path == "" {
					return c.Update(t.Context(), changed, client.DryRunAll)
				}
				return c.SubResource(path).Update(t.Context(), changed, client.DryRunAll)
			}
			if err := update(somebody); tt.protected != (labelGuardDenial(err) != nil) || !tt.protected && err != nil {
				t.Errorf("%s through namespaces/%s: got %v, want a denial: %v", tt.name, path, err, tt.protected)
			}
			harness.Eventually(t, func() error { return update(owner) })
		}
	}
	if err := somebody.Create(t.Context(), annotatedNamespace("classes-new", map[string]string{allowedClasses: ""}), client.DryRunAll); labelGuardDenial(err) == nil {
		t.Errorf("creating a namespace with an empty list: %v", err)
	}
	for _, class := range []string{"gpu", ""} {
		if err := somebody.Create(t.Context(), annotatedNamespace("classes-new", map[string]string{defaultClass: class}), client.DryRunAll); err != nil {
			t.Errorf("creating a namespace with the default %q: %v", class, err)
		}
	}
}

func TestNamespaceClasses_InvalidValuesAreRejected(t *testing.T) {
	root := adminClient(t)
	existing := annotatedNamespace("classes-standing", map[string]string{defaultClass: "DC 1", allowedClasses: "[dc2]"})
	existing.Labels = map[string]string{inject: "yes"}
	if err := root.Create(t.Context(), existing); err != nil {
		t.Fatal(err)
	}
	installPolicies(t)
	harness.Holds(t, "an invalid inject label is rejected", func() bool {
		err := root.Create(t.Context(), namespace("classes-new", map[string]string{inject: "True"}), client.DryRunAll)
		return apierrors.IsForbidden(err) && strings.Contains(err.Error(), inject+"=True")
	})
	var many []string
	for i := range 257 {
		many = append(many, fmt.Sprintf("%063d", i))
	}
	for _, tt := range []struct {
		annotations map[string]string
		wantErr     string
	}{
		{map[string]string{defaultClass: "dc1"}, ""},
		{map[string]string{defaultClass: "", allowedClasses: ""}, ""},
		{map[string]string{defaultClass: "dc2", allowedClasses: "dc1, dc2,\n"}, ""},
		{map[string]string{allowedClasses: strings.Join(many[1:], ",")}, ""},
		{map[string]string{allowedClasses: strings.Join(many, ",")}, "at most 256"},
		// Values near the size limit of annotations must not exhaust the budget of an expression.
		{map[string]string{allowedClasses: strings.Repeat("a,", 130_000)}, "at most 256"},
		{map[string]string{allowedClasses: strings.Repeat(" ,", 130_000)}, ""},
		{map[string]string{allowedClasses: strings.Repeat("a", 260_000)}, "must be names of AffinityClasses"},
		{map[string]string{defaultClass: strings.Repeat("a", 260_000)}, "must be the name of one AffinityClass"},
		{map[string]string{defaultClass: "dc1", allowedClasses: "\v,\u0085,\u00a0,\u2028, dc1 "}, ""},
		{map[string]string{defaultClass: "dc1,dc2"}, defaultClass + `="dc1,dc2"`},
		{map[string]string{defaultClass: "dc1\n"}, defaultClass},
		{map[string]string{allowedClasses: "dc1,dc2 gpu"}, `"dc2 gpu" is not a class name`},
		{map[string]string{defaultClass: "dc1", allowedClasses: "dc10"}, "is not in " + allowedClasses},
		{map[string]string{defaultClass: "dc1", allowedClasses: ""}, "is not in " + allowedClasses},
	} {
		err := root.Create(t.Context(), annotatedNamespace("classes-new", tt.annotations), client.DryRunAll)
		if tt.wantErr == "" && err != nil || tt.wantErr != "" && (!apierrors.IsForbidden(err) || !strings.Contains(err.Error(), tt.wantErr)) {
			t.Errorf("%.100v: got %v, want %q", tt.annotations, err, tt.wantErr)
		}
	}
	existing.Labels["team"] = "a"
	if err := root.Update(t.Context(), existing); err != nil {
		t.Errorf("changing another label while the stored values are invalid: %v", err)
	}
}
