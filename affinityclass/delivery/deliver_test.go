package delivery_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

const zone = "topology.kubernetes.io/zone"

// classJSON returns a class in the format that charts receive.
func classJSON(t testing.TB, name string, spec v1alpha1.AffinityClassSpec) jsontext.Value {
	t.Helper()
	class := &v1alpha1.AffinityClass{Spec: spec}
	class.Name = name
	compiled, err := affinityclass.Compile(class)
	if err != nil {
		t.Fatal(err)
	}
	text, err := json.Marshal(compiled.Scheduling())
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func zoneClass(t testing.TB, value string) jsontext.Value {
	return classJSON(t, value, v1alpha1.AffinityClassSpec{NodeSelector: map[string]string{zone: value}})
}

// fullClass returns a class with a node selector, terms and tolerations.
func fullClass(t testing.TB) jsontext.Value {
	return classJSON(t, "fast", v1alpha1.AffinityClassSpec{
		NodeSelector: map[string]string{"disk": "ssd"},
		NodeSelectorTerms: []v1alpha1.NodeSelectorTerm{
			{MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: zone, Operator: corev1.NodeSelectorOpIn, Values: []string{"dc1", "dc2"}}}},
			{MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: "gpu", Operator: corev1.NodeSelectorOpExists}}},
		},
		Tolerations: []v1alpha1.Toleration{{Key: "fast", Operator: corev1.TolerationOpExists}},
	})
}

func canonical(t testing.TB, value jsontext.Value) string {
	t.Helper()
	value = value.Clone()
	if len(value) > 0 {
		if err := value.Canonicalize(); err != nil {
			t.Fatalf("%v: %s", err, value)
		}
	}
	return string(value)
}

var places = map[string]delivery.Part{
	"nodeSelector": delivery.NodeSelector, "tolerations": delivery.Tolerations, "affinity": delivery.Affinity,
	"web.placement.nodeSelector": delivery.NodeSelector, "web.placement.nodeAffinity": delivery.NodeAffinity,
	`db.a\.b`: delivery.Tolerations,
}

// classOfSpec is like classJSON for a spec in JSON.
func classOfSpec(t *testing.T, text string) jsontext.Value {
	t.Helper()
	var spec v1alpha1.AffinityClassSpec
	if err := json.Unmarshal([]byte(text), &spec); err != nil {
		t.Fatal(err)
	}
	return classJSON(t, "c", spec)
}

// valuesRequiring returns values whose key affinity is a node affinity with the terms.
func valuesRequiring(terms ...string) string {
	return `{"affinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` + strings.Join(terms, ",") + `]}}}`
}

func termOf(expressions ...string) string {
	return `{"matchExpressions":[` + strings.Join(expressions, ",") + `]}`
}

func termOnNode(name string) string {
	return `{"matchFields":[{"key":"metadata.name","operator":"In","values":["` + name + `"]}]}`
}

const (
	inDC1      = `{"key":"` + zone + `","operator":"In","values":["dc1"]}`
	inDC1OrDC2 = `{"key":"` + zone + `","operator":"In","values":["dc1","dc2"]}`
	notInDC1   = `{"key":"` + zone + `","operator":"NotIn","values":["dc1"]}`
	hasSSD     = `{"key":"disk","operator":"In","values":["ssd"]}`
	hasGPU     = `{"key":"gpu","operator":"Exists"}`
)

func TestDeliver_ValuesForm(t *testing.T) {
	atAffinity := map[string]delivery.Part{"affinity": delivery.NodeAffinity}
	atSelector := map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}
	needsAffinity := []string{`no values path receives an affinity, but AffinityClass "c" has nodeSelectorTerms: the Pods will violate the class`}
	manyTerms := valuesRequiring(slices.Repeat([]string{termOf(hasGPU)}, 129)...)
	var nodes []string
	for i := range 100 {
		nodes = append(nodes, termOnNode(fmt.Sprint("n", i)))
	}
	hundredTerms := valuesRequiring(nodes...)
	almostTooLarge := `{"nodeSelector":{"x":"` + strings.Repeat("y", 64<<10-len(zoneClass(t, "dc1"))-20) + `"}}`
	const wanted = `{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` +
		`{"matchExpressions":[%[1]s{"key":"disk","operator":"In","values":["ssd"]},{"key":"topology.kubernetes.io/zone","operator":"In","values":["dc1","dc2"]}]},` +
		`{"matchExpressions":[%[1]s{"key":"disk","operator":"In","values":["ssd"]},{"key":"gpu","operator":"Exists"}]}]}}`
	for _, tt := range []struct {
		name   string
		places map[string]delivery.Part
		class  jsontext.Value
		values string
		want   string
		notes  []string
	}{
		{"no existing value", map[string]delivery.Part{"a.nodeSelector": delivery.NodeSelector}, zoneClass(t, "dc1"), ``, `{"a":{"nodeSelector":{"` + zone + `":"dc1"}}}`, nil},
		{"merged with the user's selector", map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}, zoneClass(t, "dc1"), `{"nodeSelector":{"disk":"hdd"}}`,
			`{"nodeSelector":{"disk":"hdd","` + zone + `":"dc1"}}`, nil},
		{"a conflicting label is overridden with a warning", map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}, zoneClass(t, "dc1"), `{"nodeSelector":{"` + zone + `":"dc2"}}`,
			`{"nodeSelector":{"` + zone + `":"dc1"}}`, []string{`spec.values.nodeSelector: ` + zone + ` is set to "dc1" instead of "dc2", as required by AffinityClass "dc1"`}},
		{"combined with the user's terms", map[string]delivery.Part{"affinity": delivery.Affinity, "tolerations": delivery.Tolerations}, fullClass(t),
			`{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"mine","operator":"Exists"}]}]}},"podAntiAffinity":{}},"tolerations":[{"key":"old"}]}`,
			`{"affinity":{"nodeAffinity":` + fmt.Sprintf(wanted, `{"key":"mine","operator":"Exists"},`) + `,"podAntiAffinity":{}},"tolerations":[{"key":"old"},{"key":"fast","operator":"Exists"}]}`, nil},
		{"a redundant affinity is not set", map[string]delivery.Part{"nodeSelector": delivery.NodeSelector, "affinity": delivery.Affinity},
			zoneClass(t, "dc1"), `{}`, `{"nodeSelector":{"` + zone + `":"dc1"}}`, nil},
		{"the paths cannot express the class", map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}, fullClass(t), `{}`, `{"nodeSelector":{"disk":"ssd"}}`, []string{
			`no values path receives an affinity, but AffinityClass "fast" has nodeSelectorTerms: the Pods will violate the class`,
			`no values path receives tolerations, but AffinityClass "fast" has some: the Pods may stay Pending`}},
		{"values of the wrong type", map[string]delivery.Part{"a.nodeSelector": delivery.NodeSelector, "nodeSelector": delivery.NodeSelector}, zoneClass(t, "dc1"), `{"a":"x","nodeSelector":[]}`, `{"a":"x","nodeSelector":[]}`, []string{
			`spec.values.a.nodeSelector: class not delivered: a parent value is not an object`, `spec.values.nodeSelector: class not delivered: the value is not an object`}},
		{"_scheduling is removed", map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}, zoneClass(t, "dc1"), `{"_scheduling":{}}`, `{"nodeSelector":{"` + zone + `":"dc1"}}`, nil},
		{"the user's term has other values", atAffinity, zoneClass(t, "dc1"), valuesRequiring(termOf(inDC1OrDC2)), valuesRequiring(termOf(inDC1OrDC2, inDC1)), nil},
		{"the user's term has another operator", atAffinity, zoneClass(t, "dc1"), valuesRequiring(termOf(notInDC1)), valuesRequiring(termOf(notInDC1, inDC1)), nil},
		{"the class only adds a node name", atAffinity, classOfSpec(t, `{"nodeSelectorTerms":[`+termOnNode("n1")+`]}`), valuesRequiring(termOf(hasGPU)),
			valuesRequiring(`{"matchExpressions":[` + hasGPU + `],` + termOnNode("n1")[1:]), nil},
		{"a term that has the class keeps its text", atAffinity, zoneClass(t, "dc1"), valuesRequiring(`{"matchFields":[],"matchExpressions":[` + inDC1 + `]}`),
			valuesRequiring(`{"matchFields":[],"matchExpressions":[` + inDC1 + `]}`), nil},
		{"terms of the wrong type", atAffinity, zoneClass(t, "dc1"), valuesRequiring("7"), valuesRequiring("7"),
			[]string{"spec.values.affinity: class not delivered: the value is not a list of node selector terms"}},
		{"too many terms", atAffinity, zoneClass(t, "dc1"), manyTerms, manyTerms,
			[]string{"spec.values.affinity: class not delivered: combining 129 terms with the class's 1 exceeds the limit of 128"}},
		{"the value fits, but its record does not", atSelector, zoneClass(t, "dc1"), almostTooLarge, almostTooLarge,
			[]string{"spec.values: class not delivered: the existing values at the delivery paths are too large to record"}},
		{"a class without a selector sets none", atSelector, classOfSpec(t, `{"nodeSelectorTerms":[`+termOf(hasGPU)+`]}`), `{}`, `{}`, needsAffinity},
		{"a selector cannot express a term", atSelector, classOfSpec(t, `{"nodeSelector":{"a":"b"},"nodeSelectorTerms":[`+termOf(hasGPU)+`]}`),
			`{}`, `{"nodeSelector":{"a":"b"}}`, needsAffinity},
		{"a selector cannot express a node name", atSelector, classOfSpec(t, `{"nodeSelector":{"a":"b"},"nodeSelectorTerms":[`+termOnNode("n1")+`]}`),
			`{}`, `{"nodeSelector":{"a":"b"}}`, needsAffinity},
		{"the user has the same label", atSelector, zoneClass(t, "dc1"), `{"nodeSelector":{"` + zone + `":"dc1"}}`, `{"nodeSelector":{"` + zone + `":"dc1"}}`, nil},
		{"an empty term still matches no node", atAffinity, zoneClass(t, "dc1"), valuesRequiring("{}"), valuesRequiring("{}"), nil},
		{"another component's selector does not replace the affinity", map[string]delivery.Part{"affinity": delivery.NodeAffinity, "db.nodeSelector": delivery.NodeSelector},
			zoneClass(t, "dc1"), `{}`, `{"db":{"nodeSelector":{"` + zone + `":"dc1"}},` + valuesRequiring(termOf(inDC1))[1:], nil},
		{"a class without tolerations sets none", map[string]delivery.Part{"affinity": delivery.NodeAffinity, "tolerations": delivery.Tolerations},
			zoneClass(t, "dc1"), `{}`, valuesRequiring(termOf(inDC1)), nil},
		{"the value is too large once it has the class", atAffinity, classOfSpec(t, `{"nodeSelectorTerms":[`+termOf(`{"key":"rack","operator":"In","values":[`+strings.Repeat(`"rack-name",`, 63)+`"last"]}`)+`]}`),
			hundredTerms, hundredTerms, []string{"spec.values: class not delivered: the existing values at the delivery paths are too large to record"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			form := delivery.Delivery{Form: delivery.Values, Values: tt.places}
			got, notes := form.Deliver(delivery.Release{Values: jsontext.Value(tt.values)}, tt.class)
			if diff := cmp.Diff(canonical(t, jsontext.Value(tt.want)), canonical(t, got.Values)); diff != "" {
				t.Errorf("values (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(tt.notes, notes); diff != "" {
				t.Errorf("notes (-want +got):\n%s", diff)
			}
		})
	}
}

// randomValues returns random user values at and next to the delivery paths.
func randomValues(rng *rand.Rand) jsontext.Value {
	pick := func(texts ...string) string { return texts[rng.IntN(len(texts))] }
	selector := func() string {
		return pick(`{}`, `null`, `{"disk":"hdd"}`, `{"`+zone+`":"dc2"}`, `{"`+zone+`":"dc1","x":"y"}`, `{"disk":"ssd"}`, `7`)
	}
	tolerations := func() string {
		return pick(`[]`, `null`, `[{"key":"a"}]`, `[{"key":"fast","operator":"Exists"},{"key":"b"}]`, `{}`)
	}
	affinity := func() string {
		term := pick(`{"matchExpressions":[{"key":"disk","operator":"In","values":["ssd"]}]}`, `{"matchExpressions":[{"key":"m","operator":"Exists"}]}`, `{}`)
		return pick(`{}`, `null`, `{"requiredDuringSchedulingIgnoredDuringExecution":null}`, `{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[`+term+`]}}`,
			`{"preferredDuringSchedulingIgnoredDuringExecution":[]}`)
	}
	var fields []string
	add := func(key, value string) {
		if rng.IntN(2) == 0 {
			fields = append(fields, `"`+key+`":`+value)
		}
	}
	add("replicas", "12345678901234567890")
	add("nodeSelector", selector())
	add("tolerations", tolerations())
	add("affinity", pick(`null`, `{"podAntiAffinity":{}}`, `{"nodeAffinity":`+affinity()+`}`))
	add("web", pick(`null`, `{}`, `{"image":"i"}`, `{"placement":null}`, `{"placement":{"nodeSelector":`+selector()+`}}`, `{"placement":{"nodeAffinity":`+affinity()+`}}`, `[]`))
	add("db", pick(`{}`, `{"a.b":`+tolerations()+`}`))
	if len(fields) == 0 && rng.IntN(2) == 0 {
		return nil
	}
	return jsontext.Value("{" + strings.Join(fields, ",") + "}")
}

// recordedForms returns the forms that record everything that they change.
func recordedForms() []delivery.Delivery {
	return []delivery.Delivery{{Form: delivery.Values, Values: places}, {Form: delivery.PostRenderer}, {Form: delivery.Values, Values: map[string]delivery.Part{"web.placement.nodeSelector": delivery.NodeSelector}}}
}

func TestDeliver_IdempotentAndReversible(t *testing.T) {
	classes := []jsontext.Value{zoneClass(t, "dc1"), zoneClass(t, "dc2"), fullClass(t), spotClass(t)}
	for seed := range draws.Size[uint64](200, 5000) {
		rng := rand.New(rand.NewPCG(seed, 1))
		all := recordedForms()
		first, second := all[rng.IntN(len(all))], all[rng.IntN(len(all))]
		a, b := classes[rng.IntN(len(classes))], classes[rng.IntN(len(classes))]
		original := delivery.Release{Values: randomValues(rng)}
		if rng.IntN(2) == 0 {
			original.PostRenderers = jsontext.Value(`[{"kustomize":{"images":[{"name":"i"}]}}]`)
		}
		say := func(r delivery.Release) string {
			return canonical(t, r.Values) + "\n" + canonical(t, r.PostRenderers) + "\n" + r.Record
		}
		once, _ := first.Deliver(original, a)
		twice, _ := first.Deliver(once, a)
		if diff := cmp.Diff(say(once), say(twice)); diff != "" {
			t.Fatalf("seed %d: once (-), twice (+):\n%s", seed, diff)
		}
		moved, _ := second.Deliver(once, b)
		straight, _ := second.Deliver(original, b)
		if diff := cmp.Diff(say(straight), say(moved)); diff != "" {
			t.Fatalf("seed %d: %s\nB (-), A then B (+):\n%s", seed, original.Values, diff)
		}
		removed, _ := second.Deliver(moved, nil)
		if diff := cmp.Diff(say(original), say(removed)); diff != "" {
			t.Fatalf("seed %d: before (-), after (+):\n%s", seed, diff)
		}
	}
}

// After delivery, a GitOps controller may overwrite the values or a person may edit them. Undoing
// the delivery must keep those changes.
func TestDeliver_UndoKeepsUserEdits(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{
		"nodeSelector": delivery.NodeSelector, "tolerations": delivery.Tolerations, "affinity": delivery.NodeAffinity,
	}}
	const term = `{"matchExpressions":[{"key":%q,"operator":"Exists"}]}`
	before := delivery.Release{Values: jsontext.Value(`{"nodeSelector":{"` + zone + `":"dc2"},"tolerations":[{"key":"a"}]}`)}
	had, _ := form.Deliver(before, fullClass(t))
	for _, tt := range []struct{ name, now, want string }{
		{"all values are overwritten", string(before.Values), string(before.Values)},
		{"entries are added to the delivered values", `{"nodeSelector":{"disk":"ssd","` + zone + `":"dc2","x":"y"},"tolerations":[{"key":"a"},{"key":"fast","operator":"Exists"},{"key":"b"}]}`,
			`{"nodeSelector":{"` + zone + `":"dc2","x":"y"},"tolerations":[{"key":"a"},{"key":"b"}]}`},
		{"all values are removed", `{}`, `{}`},
		{"the user adds a term", `{"affinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` + fmt.Sprintf(term, "n") + `]}}}`,
			`{"affinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` + fmt.Sprintf(term, "n") + `]}}}`},
		{"the user's last entries are removed", `{"nodeSelector":{"disk":"ssd"},"tolerations":[{"key":"fast","operator":"Exists"}]}`,
			`{"nodeSelector":{},"tolerations":[]}`},
		{"the values become null", `{"nodeSelector":null,"tolerations":null}`, `{"nodeSelector":null,"tolerations":null}`},
		{"the values get other types", `{"nodeSelector":7,"tolerations":7}`, `{"nodeSelector":7,"tolerations":7}`},
		{"the terms get another type", valuesRequiring("7"), valuesRequiring("7")},
		{"the terms become null", strings.Replace(valuesRequiring(), "[]", "null", 1), strings.Replace(valuesRequiring(), "[]", "null", 1)},
		{"one delivered term is removed", valuesRequiring(termOf(hasSSD, hasGPU)), `{}`},
		{"each delivered term is narrowed", valuesRequiring(termOf(hasSSD, inDC1OrDC2, notInDC1), termOf(hasSSD, hasGPU, notInDC1)), valuesRequiring(termOf(notInDC1))},
		{"a delivered label is changed", `{"nodeSelector":{"disk":"hdd"}}`, `{"nodeSelector":{"disk":"hdd"}}`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			now := had
			now.Values = jsontext.Value(tt.now)
			got, _ := form.Deliver(now, nil)
			if diff := cmp.Diff(canonical(t, jsontext.Value(tt.want)), canonical(t, got.Values)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestDeliver_UndoKeepsAValueInAParentThatItCreated(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{"web.nodeSelector": delivery.NodeSelector}}
	release, _ := form.Deliver(delivery.Release{}, zoneClass(t, "dc1"))
	release.Values = jsontext.Value(`{"web":{"nodeSelector":{"` + zone + `":"dc1"},"replicas":2}}`)

	if got, _ := form.Deliver(release, nil); canonical(t, got.Values) != `{"web":{"replicas":2}}` {
		t.Errorf("got %s", got.Values)
	}
}

func TestDeliver_IgnoresInvalidRecord(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Scheduling}
	for _, record := range []string{`{`, `[]`, `{"class":7}`, `{"class":{}}`, `{"class":` + string(zoneClass(t, "dc1")) + `,"places":[{"path":[]},{"path":["a"],"part":"x","made":-9},{"path":["a",""],"made":99}]}`, strings.Repeat("x", 1<<17)} {
		got, _ := form.Deliver(delivery.Release{Values: jsontext.Value(`{"a":{"b":1}}`), Record: record}, nil)
		if got.Record != "" || canonical(t, got.Values) != `{"a":{"b":1}}` {
			t.Errorf("%.80s: got %s", record, got.Values)
		}
	}
}

// The record is untrusted, so it must not be able to trigger an expensive comparison.
func TestDeliver_UndoSkipsOversizedInput(t *testing.T) {
	affinity := func(terms string) string {
		return `{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[` + terms + `]}}`
	}
	const a, b = `{"matchExpressions":[{"key":"a","operator":"Exists"}]}`, `{"matchExpressions":[{"key":"a","operator":"Exists"},{"key":"b","operator":"Exists"}]}`
	many := func(term string, n int) string { return strings.Repeat(term+",", n-1) + term }
	form := delivery.Delivery{Form: delivery.Scheduling}
	for _, tt := range []struct{ name, class, places, now, want string }{
		{"a class", a, `{"path":["p"],"part":"nodeAffinity"}`, b, `{"matchExpressions":[{"key":"b","operator":"Exists"}]}`},
		{"many terms", a, `{"path":["p"],"part":"nodeAffinity"}`, many(b, 10_000), many(b, 10_000)},
		{"long terms", a, `{"path":["p"],"part":"nodeAffinity"}`, `{"matchExpressions":[` + many(`{"key":"a"}`, 10_000) + `]}`, `{"matchExpressions":[` + many(`{"key":"a"}`, 10_000) + `]}`},
		{"a class over the CRD limits", many(a, 17), `{"path":["p"],"part":"nodeAffinity"}`, b, b},
		{"a duplicate path", a, many(`{"path":["p"],"part":"nodeAffinity"}`, 2), b, b},
		{"a record over 64 KiB", a, `{"path":["p"],"part":"nodeAffinity"}` + strings.Repeat(" ", 64<<10), b, b},
		{"a path that no annotation can name", a, `{"path":["p"],"part":"nodeAffinity"},{"path":["q\\","r"],"part":"nodeAffinity"}`, b, b},
		{"one term too many", a, `{"path":["p"],"part":"nodeAffinity"}`, many(b, 129), many(b, 129)},
		{"an invalid part", a, `{"path":["p"],"part":"nodeAffinity"},{"path":["q"],"part":"x"}`, b, b},
		{"an invalid preferred part", a, `{"path":["p"],"part":"nodeAffinity"},{"path":["q"],"part":"x","preferred":true}`, b, b},
		{"a class of named nodes", termOnNode("n1") + "," + termOnNode("n2"), `{"path":["p"],"part":"nodeAffinity"}`, termOnNode("n2") + "," + a, a},
	} {
		t.Run(tt.name, func(t *testing.T) {
			record := `{"class":{"nodeAffinity":` + affinity(tt.class) + `},"places":[` + tt.places + `]}`
			got, _ := form.Deliver(delivery.Release{Values: jsontext.Value(`{"p":` + affinity(tt.now) + `}`), Record: record}, nil)
			if want := `{"p":` + affinity(tt.want) + `}`; canonical(t, got.Values) != want {
				t.Errorf("got %.300s", got.Values)
			}
		})
	}
}

// A class can have 16 tolerations of its own, and one for each of 8 reserved taints.
func TestDeliver_UndoesEveryTolerationOfAClass(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Scheduling}
	for count, isUndone := range map[int]bool{24: true, 25: false} {
		tolerations := "[" + strings.Repeat(`{"key":"a"},`, count-1) + `{"key":"a"}]`
		record := `{"class":{"tolerations":` + tolerations + `,"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{"nodeSelectorTerms":[]}}},
			"places":[{"path":["p"],"part":"tolerations"}]}`

		got, _ := form.Deliver(delivery.Release{Values: jsontext.Value(`{"p":[{"key":"a"},{"key":"own"}]}`), Record: record}, nil)
		if values := canonical(t, got.Values); (values == `{"p":[{"key":"own"}]}`) != isUndone {
			t.Errorf("%d tolerations: got %s, want them undone: %t", count, values, isUndone)
		}
	}
}

func TestConfigFor_LimitsAliases(t *testing.T) {
	text := "a: &a " + strings.Repeat("x", 16<<10) + "\nb: [" + strings.Repeat("*a,", 4000) + "*a]"
	_, err := delivery.Config{}.For("web", map[string]string{delivery.ValuesAnnotation: text})
	if err == nil || !strings.Contains(err.Error(), "aliases") {
		t.Errorf("%.300v", err)
	}
}

func TestDeliver_SkipsOversizedValue(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{"a": delivery.NodeSelector, "nodeSelector": delivery.NodeSelector}}
	values := `{"nodeSelector":{"x":"` + strings.Repeat("y", 64<<10) + `"}}`
	got, notes := form.Deliver(delivery.Release{Values: jsontext.Value(values)}, zoneClass(t, "dc1"))
	if string(got.Values) != values || len(notes) != 1 || !strings.Contains(notes[0], "too large to record") {
		t.Errorf("%q: %.300s", notes, got.Values)
	}
}

func TestDeliver_PostRendererRunsFirst(t *testing.T) {
	form := delivery.Delivery{Form: delivery.PostRenderer}
	user := jsontext.Value(`[{"kustomize":{"patches":[{"patch":"# mine"}]}}]`)
	got, _ := form.Deliver(delivery.Release{PostRenderers: user}, zoneClass(t, "dc1"))
	var list []struct {
		Kustomize struct {
			Patches []struct {
				Target struct{ Group, Kind string }
				Patch  string
			}
		}
	}
	if err := json.Unmarshal(got.PostRenderers, &list); err != nil || len(list) != 2 || list[1].Kustomize.Patches[0].Patch != "# mine" {
		t.Fatalf("%v: %s", err, got.PostRenderers)
	}
	var kinds []string
	for _, patch := range list[0].Kustomize.Patches {
		kinds = append(kinds, patch.Target.Group+" "+patch.Target.Kind)
		isCondition := strings.Contains(strings.ToLower(patch.Patch), "probe") || strings.Contains(patch.Patch, `"containers":[]`)
		if !isCondition && !strings.Contains(patch.Patch, `"dc1"`) {
			t.Errorf("%s sets nothing", patch.Patch)
		}
	}
	for _, want := range []string{" Pod", "apps DaemonSet|Deployment|ReplicaSet|StatefulSet", "batch CronJob", "batch Job", `databases\.spotahome\.com RedisFailover`, `kafka\.strimzi\.io Kafka`} {
		if !slices.Contains(kinds, want) {
			t.Errorf("no patch for %q among %q", want, kinds)
		}
	}
	t.Logf("%d patches, %d bytes", len(kinds), len(got.PostRenderers))
}

func TestDeliver_PostRendererWarnings(t *testing.T) {
	form := delivery.Delivery{Form: delivery.PostRenderer}
	for class, want := range map[string]int{
		string(zoneClass(t, "dc1")): 2, string(fullClass(t)): 3, string(spotClass(t)): 3,
		string(classOfSpec(t, `{"nodeSelectorTerms":[`+termOf(hasGPU)+`]}`)):             3,
		string(classOfSpec(t, `{"nodeSelector":{"a":"b"},"tolerations":[{"key":"a"}]}`)): 3,
	} {
		_, notes := form.Deliver(delivery.Release{}, jsontext.Value(class))
		if len(notes) != want {
			t.Errorf("%q", notes)
		}
		for _, note := range notes {
			if len(note) > 200 { // a warning is limited to 256 bytes, including the release name
				t.Errorf("%d bytes: %s", len(note), note)
			}
		}
	}
}

func TestDeliver_WarnsWhenValuesFromListIsReplaced(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{
		"nodeSelector": delivery.NodeSelector, "tolerations": delivery.Tolerations, "affinity": delivery.Affinity, "mine": delivery.Tolerations,
	}}
	release := delivery.Release{Values: jsontext.Value(`{"mine":[{"key":"a"}]}`), Elsewhere: true}
	_, notes := form.Deliver(release, fullClass(t))
	if len(notes) != 2 || !strings.HasPrefix(notes[0], "spec.values.affinity: the delivered list replaces any list") || !strings.HasPrefix(notes[1], "spec.values.tolerations: ") {
		t.Errorf("notes %q", notes)
	}
}

// After a configuration change, Differs must find each release that still uses the old delivery.
func TestConfig_Outdated(t *testing.T) {
	const config = "deliveries:\n- {chart: traefik, delivery: values, values: {nodeSelector: nodeSelector}}\n- {chart: redis, delivery: postRenderer}\n- {chart: own, delivery: none}"
	now, err := delivery.ReadConfig([]byte(config))
	if err != nil {
		t.Fatal(err)
	}
	class := zoneClass(t, "dc1")
	for _, tt := range []struct {
		name, chart string
		had         delivery.Delivery
		notes       map[string]string
		want        bool
	}{
		{"default delivery unchanged", "web", delivery.Delivery{Form: delivery.Scheduling}, nil, false},
		{"a config entry was added", "traefik", delivery.Delivery{Form: delivery.Scheduling}, nil, true},
		{"already delivered as configured", "traefik", delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}}, nil, false},
		{"the paths changed", "traefik", delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{`pod\.spec.nodeSelector`: delivery.NodeSelector}}, nil, true},
		{"an annotation overrides the config", "traefik", delivery.Delivery{Form: delivery.PostRenderer}, map[string]string{delivery.FormAnnotation: "postRenderer"}, false},
		{"a config entry was removed", "web", delivery.Delivery{Form: delivery.PostRenderer}, nil, true},
		{"values changed to postRenderer", "redis", delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}}, nil, true},
		{"a post renderer", "redis", delivery.Delivery{Form: delivery.PostRenderer}, nil, false},
		{"changed to none", "own", delivery.Delivery{Form: delivery.Scheduling}, nil, true},
		{"none", "own", delivery.Delivery{Form: delivery.None}, nil, false},
		{"a none entry was removed", "web", delivery.Delivery{Form: delivery.None}, nil, true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			release, _ := tt.had.Deliver(delivery.Release{}, class)
			notes := map[string]string{delivery.RecordAnnotation: release.Record}
			for key, value := range tt.notes {
				notes[key] = value
			}
			target := delivery.Target{Chart: tt.chart, Annotations: notes, Given: strings.Contains(string(release.Values), delivery.SchedulingKey)}
			if got := now.Outdated(target); got != tt.want {
				t.Errorf("got %t of %s", got, release.Values)
			}
		})
	}
}

// FuzzDeliver delivers a class to arbitrary user input, including a forged record. The result must
// be valid JSON, and it must be possible to replace the class and then remove it.
func FuzzDeliver(f *testing.F) {
	const places = "{a.nodeSelector: nodeSelector, affinity: affinity, t: tolerations}"
	const record = `{"class":{"affinityClass":"dc1","nodeSelector":{"a":"b"}},"places":[{"path":["a","nodeSelector"],"part":"nodeSelector"}]}`
	for _, form := range []string{"", "values", "postRenderer", "none"} {
		for _, at := range []string{"", places} {
			f.Add(form, at, `{"a":{"nodeSelector":{"a":"b"}},"t":[{"key":"k"}],"affinity":{"nodeAffinity":{}}}`, `[{"kustomize":{}}]`, record)
		}
	}
	f.Fuzz(func(t *testing.T, form, places, values, renderers, record string) {
		by, err := delivery.Config{}.For("chart", map[string]string{delivery.FormAnnotation: form, delivery.ValuesAnnotation: places})
		r := delivery.Release{Values: jsontext.Value(values), PostRenderers: jsontext.Value(renderers), Record: record}
		valid := func(text jsontext.Value) bool { return len(text) == 0 || text.IsValid() }
		if err != nil || !valid(r.Values) || !valid(r.PostRenderers) {
			return
		}
		for _, class := range []jsontext.Value{fullClass(t), zoneClass(t, "dc1"), nil} {
			if r, _ = by.Deliver(r, class); !valid(r.Values) || !valid(r.PostRenderers) {
				t.Fatalf("given %s: %+v", class, r)
			}
		}
		if r.Record != "" {
			t.Errorf("a record is left: %s", r.Record)
		}
	})
}

// spotClass returns a class that a node selector expresses, with a preference.
func spotClass(t testing.TB, spread ...v1alpha1.TopologySpread) jsontext.Value {
	return classJSON(t, "spot", v1alpha1.AffinityClassSpec{
		NodeSelector: map[string]string{zone: "dc1"}, TopologySpread: spread,
		PreferredNodeSelectorTerms: []v1alpha1.PreferredNodeSelectorTerm{{Weight: 50, Preference: v1alpha1.NodeSelectorTerm{
			MatchExpressions: []v1alpha1.NodeSelectorRequirement{{Key: "spot", Operator: corev1.NodeSelectorOpExists}},
		}}},
	})
}

const spotPreference = `{"weight":50,"preference":{"matchExpressions":[{"key":"spot","operator":"Exists"}]}}`

func TestDeliver_ValuesAppendsPreferences(t *testing.T) {
	form := delivery.Delivery{Form: delivery.Values, Values: map[string]delivery.Part{"nodeSelector": delivery.NodeSelector, "affinity": delivery.Affinity}}
	const own = `{"affinity":{"nodeAffinity":{"preferredDuringSchedulingIgnoredDuringExecution":[{"weight":1}%s]}}%s}`
	got, notes := form.Deliver(delivery.Release{Values: fmt.Appendf(nil, own, "", "")}, spotClass(t))
	want := fmt.Appendf(nil, own, ","+spotPreference, `,"nodeSelector":{"`+zone+`":"dc1"}`)
	if diff := cmp.Diff(canonical(t, want), canonical(t, got.Values)); diff != "" || len(notes) > 0 {
		t.Errorf("warnings %q, values (-want +got):\n%s", notes, diff)
	}
}

func TestDeliver_WarnsAboutUndeliveredPreferencesAndSpread(t *testing.T) {
	class := spotClass(t, v1alpha1.TopologySpread{TopologyKey: zone})
	for want, form := range map[string]delivery.Delivery{
		"":               {Form: delivery.Scheduling},
		"topologySpread": {Form: delivery.PostRenderer},
		"preferredNodeSelectorTerms topologySpread": {Form: delivery.Values, Values: map[string]delivery.Part{"nodeSelector": delivery.NodeSelector}},
	} {
		_, notes := form.Deliver(delivery.Release{}, class)
		for _, field := range []string{"preferredNodeSelectorTerms", "topologySpread"} {
			if strings.Contains(strings.Join(notes, "\n"), field) != strings.Contains(want, field) {
				t.Errorf("%s: want warnings about %q, got %q", form.Form, want, notes)
			}
		}
	}
}

func TestDeliver_KeepsWhatItDidNotWrite(t *testing.T) {
	for name, release := range map[string]delivery.Release{
		"values that are not an object":     {Values: jsontext.Value(`[1]`)},
		"a patch that mentions the record":  {Values: jsontext.Value(`[1]`), PostRenderers: jsontext.Value(`[{"kustomize":{"patches":[{"patch":"` + delivery.RecordAnnotation + `"}]}}]`)},
		"an image that mentions the record": {Values: jsontext.Value(`[1]`), PostRenderers: jsontext.Value(`[{"kustomize":{"images":[{"name":"` + delivery.RecordAnnotation + `"}]}}]`)},
	} {
		delivered, _ := (&delivery.Delivery{Form: delivery.PostRenderer}).Deliver(release, zoneClass(t, "dc1"))
		got, _ := (&delivery.Delivery{Form: delivery.Scheduling}).Deliver(delivered, zoneClass(t, "dc1"))
		if string(got.Values) != string(release.Values) || string(got.PostRenderers) != string(release.PostRenderers) {
			t.Errorf("%s: got the values %s and the post renderers %s", name, got.Values, got.PostRenderers)
		}
	}
}

func TestDeliver_SchedulingValueOfTheUser(t *testing.T) {
	const own = `{"_scheduling":{"mine":true}}`
	class := zoneClass(t, "dc1")
	for form, want := range map[delivery.Form]string{delivery.None: own, delivery.Scheduling: `{"_scheduling":` + canonical(t, class) + `}`} {
		got, _ := (&delivery.Delivery{Form: form}).Deliver(delivery.Release{Values: jsontext.Value(own), Given: class}, class)
		if canonical(t, got.Values) != want {
			t.Errorf("%s: got %s, want %s", form, got.Values, want)
		}
	}
}
