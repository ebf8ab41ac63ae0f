package check_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/lineage"
)

// TestUnreadableKinds in test/integration/admission/clusterwide compares the rule with the real policy. These cases
// cover other installations, and what only the CLI has to find out.
func TestKindPredictor_Predict(t *testing.T) {
	const (
		index      = "{apiVersion: example.org/v1, kind: Index, metadata: {name: a, namespace: shop, annotations: {affinity.cozystack.io/class: fast}}}"
		definition = "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: indices.example.org}," +
			" spec: {group: example.org, scope: Namespaced, names: {kind: Index, plural: indices}}}"
		role = "{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: a, labels: {affinity.cozystack.io/owner-kinds: 'true'}}," +
			" rules: [{apiGroups: [example.org], resources: [indices], verbs: [get]}]}"
		denied = "Denied {group: example.org, resources: [indices]} to the chart value extraOwnerKinds, with any other kinds"
	)
	type predictor = check.KindPredictor
	reads := func(resource string) func(*predictor) {
		return func(p *predictor) { p.Settings.ReadableKinds = settings.Resources{"example.org": {resource}} }
	}
	for name, tt := range map[string]struct {
		input []string
		edit  func(*predictor)
		want  string
	}{
		"a defined kind":                 {input: []string{definition}, want: denied},
		"another kind is readable":       {input: []string{definition}, edit: reads("indexes"), want: denied},
		"a guessed plural":               {want: "Denied shows the exact plural"},
		"a guessed plural may be listed": {edit: reads("indices")},
		"another kind of its group":      {edit: reads("shards"), want: "Denied shows the exact plural"},
		"a kind with a longer name":      {edit: reads("indexruns"), want: "Denied shows the exact plural"},

		"the input grants it":       {input: []string{definition, role}},
		"a role without the label":  {input: []string{definition, strings.Replace(role, "'true'", "'false'", 1)}, want: denied},
		"a role without get":        {input: []string{definition, strings.Replace(role, "[get]", "[list]", 1)}, want: denied},
		"a role for only one name":  {input: []string{definition, strings.Replace(role, "verbs:", "resourceNames: [b], verbs:", 1)}, want: denied},
		"another authorizer exists": {edit: func(p *predictor) { p.Settings.ReadableKindsComplete = false }},

		"no settings":            {want: "Denied export its settings", edit: func(p *predictor) { p.Settings = nil }},
		"no policy":              {edit: func(p *predictor) { p.Settings.UncheckedKinds = nil }},
		"no governed namespace":  {edit: func(p *predictor) { p.Scope.AllMode = "" }},
		"the mode warn by value": {edit: func(p *predictor) { p.Scope.AllMode = policy.Warn }, want: "Warned extraOwnerKinds"},
		"a failed read": {want: "error could not be determined: timeout", edit: func(p *predictor) {
			p.Stored = func(context.Context, *lineage.Object) (*lineage.Object, error) { return nil, errors.New("timeout") }
		}},
	} {
		t.Run(name, func(t *testing.T) {
			documents, err := manifest.Read("input.yaml", strings.NewReader("---\n"+strings.Join(append([]string{index}, tt.input...), "\n---\n")))
			if err != nil {
				t.Fatal(err)
			}
			p := &predictor{
				Settings:        &settings.Settings{ReadableKindsComplete: true, UncheckedKinds: settings.Resources{"apps": {"*"}}},
				Scope:           policy.Scope{AllMode: policy.Standard},
				Input:           &check.KindDefinitions{},
				Stored:          func(context.Context, *lineage.Object) (*lineage.Object, error) { return nil, nil },
				NamespaceLabels: func(context.Context, string) (map[string]string, error) { return nil, nil },
			}
			for i := range documents {
				p.Input.Add(&documents[i])
			}
			if tt.edit != nil {
				tt.edit(p)
			}

			var kind, message string
			if verdict, err := p.Predict(t.Context(), documents[0].Object); err != nil {
				kind, message = "error", err.Error()
			} else if verdict != nil {
				kind, message = string(verdict.Kind), verdict.Message
			}
			if wantKind, wantText, _ := strings.Cut(tt.want, " "); kind != wantKind || !strings.Contains(message, wantText) {
				t.Errorf("got %s %q, want %q", kind, message, tt.want)
			}
		})
	}
}
