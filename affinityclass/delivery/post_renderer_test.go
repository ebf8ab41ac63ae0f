package delivery_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// postRender applies the generated post renderer to an object with kustomize, as Flux does.
func postRender(t *testing.T, class jsontext.Value, object string) []byte {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	release, _ := (&delivery.Delivery{Form: delivery.PostRenderer}).Deliver(delivery.Release{}, class)
	var renderers []struct{ Kustomize map[string]any }
	must(json.Unmarshal(release.PostRenderers, &renderers))
	renderers[0].Kustomize["resources"] = []string{"object.yaml"}
	settings, err := json.Marshal(renderers[0].Kustomize)
	must(err)
	files := filesys.MakeFsInMemory()
	must(files.WriteFile("kustomization.yaml", settings))
	must(files.WriteFile("object.yaml", []byte(object)))
	made, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(files, ".")
	must(err)
	text, err := made.AsYaml()
	must(err)
	return text
}

func diffYAML(t *testing.T, want string, got []byte) string {
	t.Helper()
	var wanted, found any
	if err := yaml.Unmarshal([]byte(want), &wanted); err != nil {
		t.Fatal(err)
	}
	if err := yaml.Unmarshal(got, &found); err != nil {
		t.Fatal(err)
	}
	return cmp.Diff(wanted, found)
}

func TestPostRenderer_ConditionalKinds(t *testing.T) {
	const (
		pooler   = "apiVersion: postgresql.cnpg.io/v1\nkind: Pooler\nmetadata: {name: a}\nspec: "
		rollout  = "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: a, annotations: {own: kept}}\nspec: "
		pool     = "apiVersion: kafka.strimzi.io/v1beta2\nkind: KafkaNodePool\nmetadata: {name: a}\nspec: "
		selector = "nodeSelector: {" + zone + ": dc1}"
		affinity = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: " + zone + ", operator: In, values: [dc1]}]}]}}}"
	)
	for _, tt := range []struct{ name, head, spec, want string }{
		{"Pooler without a template", pooler, "{instances: 1}", "{instances: 1, template: {spec: {containers: [], " + selector + "}}}"},
		{"Pooler with only template metadata", pooler, "{template: {metadata: {labels: {a: b}}}}", "{template: {metadata: {labels: {a: b}}, spec: {containers: [], " + selector + "}}}"},
		{"Pooler with a container", pooler, "{template: {spec: {containers: [{name: pgbouncer, image: i}]}}}", "{template: {spec: {containers: [{name: pgbouncer, image: i}], " + selector + "}}}"},
		{"Rollout with a template", rollout, "{template: {spec: {containers: [{name: c}]}}}", "{template: {spec: {containers: [{name: c}], " + selector + "}}}"},
		{"Rollout with a workloadRef", rollout, "{workloadRef: {kind: Deployment, name: a}}", "{workloadRef: {kind: Deployment, name: a}}"},
		{"pool that inherits its template", pool, "{replicas: 3}", "{replicas: 3}"},
		{"pool that inherits its Pod template", pool, "{template: {podSet: {metadata: {labels: {a: b}}}}}", "{template: {podSet: {metadata: {labels: {a: b}}}}}"},
		{"pool with a Pod template", pool, "{template: {pod: {priorityClassName: high}}}", "{template: {pod: {priorityClassName: high, " + affinity + "}}}"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if diff := diffYAML(t, tt.head+tt.want, postRender(t, zoneClass(t, "dc1"), tt.head+tt.spec)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestKeepPatches_OnlyIfNothingElseChanges(t *testing.T) {
	form := delivery.Delivery{Form: delivery.PostRenderer}
	deliver := func(class, values, renderers string) delivery.Release {
		release, _ := form.Deliver(delivery.Release{Values: jsontext.Value(values), PostRenderers: jsontext.Value(renderers)}, zoneClass(t, class))
		return release
	}
	const own = `[{"kustomize":{"images":[{"name":"i"}]}}]`
	stored := deliver("dc1", `{"a":1}`, own)
	stored.PostRenderers = jsontext.Value(strings.ReplaceAll(string(stored.PostRenderers), "CronJob", "EarlierVersion"))
	for name, tt := range map[string]struct {
		release delivery.Release
		kept    bool
	}{
		"unchanged":            {deliver("dc1", `{"a": 1}`, own), true},
		"other class":          {deliver("dc2", `{"a":1}`, own), false},
		"other values":         {deliver("dc1", `{"a":2}`, own), false},
		"other post renderers": {deliver("dc1", `{"a":1}`, ""), false},
	} {
		if kept := strings.Contains(string(tt.release.KeepPatches(stored).PostRenderers), "EarlierVersion"); kept != tt.kept {
			t.Errorf("%s: kept the stored patches: %t", name, kept)
		}
	}
	stored.PostRenderers = jsontext.Value(own)
	if got := deliver("dc1", `{"a":1}`, own).KeepPatches(stored); !strings.Contains(string(got.PostRenderers), "dc1") {
		t.Error("a stored release without generated patches did not get them")
	}
}

func TestPostRenderer_PreferencesKeepRequiredAffinity(t *testing.T) {
	const (
		head     = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: "
		required = "requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: own, operator: Exists}]}]}"
	)
	got := postRender(t, spotClass(t), head+"{affinity: {nodeAffinity: {"+required+"}}}")
	want := head + "{nodeSelector: {" + zone + ": dc1}, affinity: {nodeAffinity: {" + required + ", preferredDuringSchedulingIgnoredDuringExecution: [" + spotPreference + "]}}}"
	if diff := diffYAML(t, want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestPostRenderer_SetsTermsAndTolerations(t *testing.T) {
	const head = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: "
	want := head + "{nodeSelector: {disk: ssd}, tolerations: [{key: fast, operator: Exists}], " +
		"affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [" +
		termOf(hasSSD, inDC1OrDC2) + "," + termOf(hasSSD, hasGPU) + "]}}}}"
	if diff := diffYAML(t, want, postRender(t, fullClass(t), head+"{}")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
