package settings

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"
)

// config/ holds the chart, rendered with its default values.
func TestDefaultRules_MatchRenderedChart(t *testing.T) {
	text, err := os.ReadFile("../../../config/server/deployment.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var server appsv1.Deployment
	if err := yaml.Unmarshal(text, &server); err != nil {
		t.Fatal(err)
	}

	_, ruleFlags := parseRules(t)
	args := slices.DeleteFunc(server.Spec.Template.Spec.Containers[0].Args, func(arg string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		return ruleFlags.Lookup(name) == nil
	})
	rendered, _ := parseRules(t, args...)

	if diff := cmp.Diff(FromRules(rendered), FromRules(new(DefaultRules()))); diff != "" {
		t.Errorf("the chart (-), DefaultRules (+):\n%s", diff)
	}
}

// The chart turns a setting off by omitting its flag, so the server must not take the defaults of affinityctl.
func TestServerFlags_GovernOnlyLabelledNamespaces(t *testing.T) {
	rules, _ := parseRules(t)
	scope := rules.Scope
	if scope.AllMode != "" || scope.PlatformInject || scope.ReservedNodes != "" || !slices.Equal(scope.Excluded, []string{"kube-system"}) {
		t.Errorf("got %+v", scope)
	}
}

func TestDefaultKinds_ComeFromRenderedChart(t *testing.T) {
	kinds := DefaultKinds()
	for resource, want := range map[string]bool{
		"clusters.postgresql.cnpg.io":         true,  // the chart value ownerKinds
		"helmreleases.helm.toolkit.fluxcd.io": true,  // the server's own role
		"nodes":                               false, // it may only list and watch them
		"configmaps.example.org":              false,
	} {
		if can, known := kinds.CanGet(schema.ParseGroupResource(resource)); can != want || !known {
			t.Errorf("%s: got %t (known: %t), want %t", resource, can, known, want)
		}
	}
	if !kinds.UncheckedKinds.Has(schema.GroupResource{Group: "apps", Resource: "deployments"}) {
		t.Errorf("the unchecked kinds lack Deployments: %v", kinds.UncheckedKinds)
	}
}
