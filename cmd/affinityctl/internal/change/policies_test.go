package change

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/apply"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The predicted impact of a random change to a random cluster must equal the difference between
// independent evaluations of every Pod, workload and release before and after the change.
func TestMergePolicies_PredictionMatchesEvaluation(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: evaluates 200 random clusters")
	}
	seed, changes, seen := draws.Seed(t), draws.Sample(3, draws.Size(200, 5000)), map[string]int{}
	rng := rand.New(rand.NewPCG(seed, 0))
	for n := range changes {
		w := newWorld(rng)
		before := w.verdicts(t)
		kind, predict := w.applyChange(t)
		after := w.verdicts(t)
		want := map[string]string{}
		for who, b := range before {
			if a := after[who]; a != b {
				want[who] = b + " -> " + a
			}
		}
		// A prediction is slow, because it also simulates restarts. An ordinary run predicts every
		// twentieth change, and the first with each kind of object and each change of verdict.
		features := append(slices.Collect(maps.Values(want)), kind)
		isFirst := slices.ContainsFunc(features, func(feature string) bool { return seen[feature] == 0 })
		if !isFirst && n%draws.Size(20, 1) != 0 {
			continue
		}
		if diff := cmp.Diff(want, predict()); diff != "" {
			t.Fatalf("seed %d, change %d, %s (-decided +predicted):\n%s", seed, n, w.change, diff)
		}
		for _, feature := range features {
			seen[feature]++
		}
	}
	t.Logf("%v", seen)
	for _, kind := range []string{"AffinityClass", "AffinityExemption", "Tenant", "Namespace", "Node", "Allowed -> Denied", "Denied -> Allowed", "Warned -> Allowed"} {
		if seen[kind] == 0 && !draws.Sampled() {
			t.Errorf("in %d changes there was no %s", changes, kind)
		}
	}
}

// documents returns the named objects as manifests, or all objects if no names are given.
func (w *world) documents(t *testing.T, only ...string) []manifest.Document {
	t.Helper()
	items := []any{}
	for name, object := range w.objects {
		if len(only) == 0 || slices.Contains(only, name) {
			items = append(items, object)
		}
	}
	text, err := json.Marshal(fields{"apiVersion": "v1", "kind": "List", "items": items})
	if err != nil {
		t.Fatal(err)
	}
	documents, err := manifest.Read("world", strings.NewReader(string(text)), manifest.DefaultNamespace("default"))
	if err != nil {
		t.Fatal(err)
	}
	return documents
}

// applyChange makes a random change. It returns the kind of the changed object, and a function that
// predicts the impact from the earlier state, by object and creator.
func (w *world) applyChange(t *testing.T) (string, func() map[string]string) {
	t.Helper()
	read, all := w.read(t)
	kinds := inventory.KnownKinds()
	impact := scan.NewScanner(read, kinds)
	for i := range all {
		if err := impact.Add(&all[i]); err != nil {
			t.Fatal(err)
		}
	}
	options := evaluate.Options{Now: time.Now()}
	options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	decision := evaluate.New(read, review.Files(manifest.NewIndex(all...)), kinds, options)

	names := slices.DeleteFunc(keys(w.objects), func(name string) bool { return isEvaluated(strings.Fields(name)[0]) })
	w.change = pick(w.rng, names...)
	kind, _, _ := strings.Cut(w.change, " ")
	gone := w.rng.IntN(6) == 0 && kind != "Namespace" && kind != "Node"
	if !gone {
		w.objects[w.change] = w.random(w.change)
	}
	change := w.documents(t, w.change)
	if gone {
		delete(w.objects, w.change)
	} else if labels, ok := w.objects[w.change]["metadata"].(fields)["labels"].(fields); ok && labels[policy.EnforceLabel] == nil && kind == "Namespace" {
		change[0].JSON = []byte(strings.Replace(string(change[0].JSON), `"labels":{`, `"labels":{"`+policy.EnforceLabel+`":null,`, 1))
	}
	changes, _, err := mergePolicies(t.Context(), read, change, gone, &apply.Merger{})
	if err != nil {
		t.Fatal(err)
	}
	return kind, func() map[string]string {
		report, err := impact.PredictChange(t.Context(), decision, changes...)
		if err != nil {
			t.Fatal(err)
		}
		return byObject(report)
	}
}

func isEvaluated(kind string) bool {
	return slices.Contains([]string{"Pod", "Deployment", "HelmRelease"}, kind)
}

func byObject(report *scan.ImpactReport) map[string]string {
	found := map[string]string{}
	for _, c := range report.Changes {
		for _, who := range creators {
			if c.Creator == who || c.Creator == "" && !slices.Contains(c.Unless, who) {
				if before, after := formatVerdict(c.Before.Verdict, c.Before.Message), formatVerdict(c.After.Verdict, c.After.Message); before != after {
					found[c.Object.Kind+" "+c.Object.Namespace+"/"+c.Object.Name+" by "+who] = before + " -> " + after
				}
			}
		}
	}
	return found
}

func formatVerdict(verdict review.Kind, message string) string {
	switch {
	case verdict == review.Allowed && message != "":
		return "Recorded"
	case verdict == review.NotGoverned:
		return string(review.Allowed)
	}
	return string(verdict)
}

func keys(of map[string]fields) (names []string) {
	for name := range of {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

func (w *world) read(t *testing.T) (*state.State, []manifest.Document) {
	t.Helper()
	read := state.New(state.Options{Extent: state.TagsOnly, Tentative: true, Whole: []schema.GroupKind{state.Namespace, state.Node, state.AffinityClass, state.AffinityExemption, state.Tenant}})
	all := w.documents(t)
	for i := range all {
		row := state.Lookup(all[i].Object.GroupKind)
		if row == nil {
			continue
		}
		object, _, err := row.Decode(all[i].JSON, all[i].Object.Namespace)
		if err == nil {
			err = read.Set(row.GroupKind(), object)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return read, all
}

// verdicts evaluates each object for each creator.
func (w *world) verdicts(t *testing.T) map[string]string {
	t.Helper()
	read, all := w.read(t)
	options := review.Options{State: state.Neighbours{Fixed: state.Fixed{State: read}}}
	reviewer := review.New(review.Files(manifest.NewIndex(all...)), state.Fixed{State: read}, options)
	found := map[string]string{}
	for i := range all {
		if !isEvaluated(all[i].Object.Kind) {
			continue
		}
		namespace, _ := state.Object[client.Object](read, state.Namespace, client.ObjectKey{Name: all[i].Object.Namespace})
		mode, governed := policy.Scope{}.ModeOf(namespace.GetName(), namespace.GetLabels())
		for _, who := range creators {
			key := all[i].Object.String() + " by " + who
			found[key] = string(review.Allowed)
			if governed {
				v := decide(t, reviewer, &all[i], &review.Request{Namespace: namespace.GetName(), Mode: mode, Now: time.Now(), Creator: review.Creator{Username: who}})
				found[key] = formatVerdict(v.Kind, v.Message)
			}
		}
	}
	return found
}

// decide evaluates an object as the server would at creation: mutations are applied, and a Pod has no
// node yet.
func decide(t *testing.T, reviewer *review.Reviewer, d *manifest.Document, request *review.Request) review.Verdict {
	t.Helper()
	var err error
	switch d.Object.Kind {
	case "HelmRelease":
		asked := &review.ReleaseRequest{Namespace: request.Namespace, Object: &review.HelmRelease{}}
		err = json.Unmarshal(d.JSON, asked.Object)
		if ops := reviewer.CompleteRelease(t.Context(), asked); err == nil && len(ops) > 0 {
			var text []byte
			if text, err = podrequest.Patched(d.JSON, ops); err == nil {
				asked.Object = &review.HelmRelease{}
				err = json.Unmarshal(text, asked.Object)
			}
		}
		if err != nil {
			t.Fatal(err)
		}
		return reviewer.Release(t.Context(), asked)
	case "Deployment":
		var template *review.Request
		if template, err = review.NewTemplate(request.Namespace, "apps", d.JSON); err == nil {
			template.Pod.Metadata.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "Deployment", Name: d.Object.Name, Controller: new(true)}}
			request.Pod, err = podrequest.Completed(template.Pod)
		}
	default:
		if err = json.Unmarshal(d.JSON, &request.Pod); err == nil {
			request.Pod.Spec.NodeName = ""
			request.Pod, err = podrequest.Completed(request.Pod)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return reviewer.Pod(t.Context(), request)
}
