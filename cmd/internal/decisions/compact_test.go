package decisions

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func decodeText(t *testing.T, text string) (*Spec, error) {
	t.Helper()
	converted, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	object := &unstructured.Unstructured{}
	if err := object.UnmarshalJSON(converted); err != nil {
		t.Fatal(err)
	}
	return Decode(object)
}

// storeAndLoad returns the spec as a reader gets it.
func storeAndLoad(t *testing.T, spec *Spec) *Spec {
	t.Helper()
	loaded, err := decodeText(t, `{"kind":"AffinityReplay","spec":`+encode(spec)+`}`)
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

// expandedRelease is the only release that published its decisions without the compact format.
const expandedRelease = "f84eb808"

func replaysPath(release string) string {
	return filepath.Join("../../../test/quick/compat/testdata", release, "replays.json")
}

// releasedSpec returns decisions that a release has published.
func releasedSpec(t *testing.T, release string) *Spec {
	t.Helper()
	text, err := os.ReadFile(replaysPath(release))
	if err != nil {
		t.Fatal(err)
	}
	var list unstructured.UnstructuredList
	if err := list.UnmarshalJSON(text); err != nil {
		t.Fatal(err)
	}
	spec, err := Decode(&list.Items[0])
	if err != nil {
		t.Fatal(err)
	}
	return spec
}

// deploymentDecision returns the released decision for the Deployment "injected", which has a spread.
func deploymentDecision(t *testing.T) *Decision {
	t.Helper()
	for _, published := range releasedSpec(t, expandedRelease).Owners {
		if d := published[0]; strings.HasPrefix(d.OwnerReferences[0].Name, "injected-") && len(d.AddSpread) > 0 {
			return d
		}
	}
	t.Fatal("the released spec has no decision with a spread")
	return nil
}

func TestBuilder_KeepsReleasedDecisionsInBothFormats(t *testing.T) {
	paths, err := filepath.Glob(replaysPath("*"))
	if err != nil || !slices.Contains(paths, replaysPath(expandedRelease)) || len(paths) < 2 {
		t.Fatalf("want releases in both formats, got %q, %v", paths, err)
	}

	for _, path := range paths {
		release := filepath.Base(filepath.Dir(path))
		storedCompact := release != expandedRelease
		t.Run(release, func(t *testing.T) {
			released := releasedSpec(t, release)
			if len(released.Owners) == 0 || (released.Compact != nil) != storedCompact {
				t.Fatalf("want decisions with compact=%t, got %s", storedCompact, encode(released))
			}
			checkRoundTrip(t, released)
		})
	}
}

// checkRoundTrip checks that the decisions keep their IDs, and can be stored again.
func checkRoundTrip(t *testing.T, released *Spec) {
	t.Helper()
	builder := NewBuilder(released.Settings)
	for _, published := range released.Owners {
		for _, d := range published {
			if id := d.Sample().ID; id != d.ID {
				t.Errorf("the sample of decision %s has the ID %s", d.ID, id)
			}
			builder.Add(d)
		}
	}
	if diff := cmp.Diff(released.Owners, storeAndLoad(t, builder.Spec).Owners, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("(-released +stored):\n%s", diff)
	}
}

func TestBuilder_StoresOneDecisionForAThousandDeployments(t *testing.T) {
	released, builder := deploymentDecision(t), NewBuilder(Settings{})
	owner := released.OwnerReferences[0]
	hash := strings.TrimPrefix(owner.Name, "injected-")
	for i := range 1000 {
		renamed := strings.NewReplacer(string(owner.UID), fmt.Sprintf("%036d", i), hash, fmt.Sprintf("h%09d", i), "injected", fmt.Sprint("application-", i))
		spec, err := decodeText(t, `{"kind":"AffinityReplay","spec":{"owners":{"any":[`+renamed.Replace(encode(released))+`]}}}`)
		if err != nil {
			t.Fatal(err)
		}
		d := spec.Owners["any"][0]
		d.Labels = map[string]string{} // each is a release of its own
		for _, key := range applicationLabels {
			d.Labels[key], d.AddLabels[key] = fmt.Sprint("application-", i), fmt.Sprint("application-", i)
		}
		if !builder.Add(d) {
			t.Fatalf("only %d decisions fit", i)
		}
	}
	if c := builder.Spec.Compact; len(c.Decisions) != 1 || len(c.Owners) != 1000 {
		t.Errorf("got %d decisions for %d owners", len(c.Decisions), len(c.Owners))
	}
	if size := len(encode(builder.Spec)); size > builder.bytes*101/100 {
		t.Errorf("the spec has %d bytes, but the builder counted %d", size, builder.bytes)
	}
}

func TestBuilder_KeepsASpreadThatPlaceholdersCannotExpress(t *testing.T) {
	for name, edit := range map[string]func(*Decision){
		"a third label":        func(d *Decision) { d.AddSpread[0].LabelSelector.MatchLabels["other"] = "x" },
		"a placeholder's text": func(d *Decision) { d.Record += workloadPlaceholder },
	} {
		d, builder := deploymentDecision(t), NewBuilder(Settings{})
		edit(d)
		builder.Add(d)
		if diff := cmp.Diff([]*Decision{d}, storeAndLoad(t, builder.Spec).Owners[d.OwnerReferences[0].UID], cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("%s (-added +stored):\n%s", name, diff)
		}
	}
}

func TestDecode_NamesAnInvalidEntry(t *testing.T) {
	for spec, want := range map[string]string{
		`{owners: {a: [{id: x}]}}`:                        "spec.owners[a][0]",
		`{compact: {owners: {a: [{decision: 1}]}}}`:       "spec.compact.owners[a][0]",
		`{compact: {decisions: [{}], owners: {a: [{}]}}}`: "spec.compact.owners[a][0]",
	} {
		if _, err := decodeText(t, `{kind: AffinityReplay, spec: `+spec+`}`); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got error %v, want one that names %s", spec, err, want)
		}
	}
}
