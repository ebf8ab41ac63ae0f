package envtest

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const (
	immutableSelectorMessage = "the selector cannot change while HelmReleases hold a copy"
	selectorRequiredMessage  = "at least one of nodeSelector and nodeSelectorTerms is required"
)

// Every kind of write tries to change the selector, either directly or by first removing it or the
// whole spec.
func TestDeliveredSelector_CannotChange(t *testing.T) {
	t.Parallel()
	const (
		other = `{"zone":"dc2"}`
		terms = `[{"matchExpressions":[{"key":"gpu","operator":"Exists"}]}]`
	)
	otherTerms := []any{object{"matchExpressions": []any{object{"key": "gpu", "operator": "Exists"}}}}
	tests := []struct {
		name    string
		write   func(t *testing.T, c client.Client, name string) error
		wantErr string
	}{
		{"an update to another value", update(func(spec object) { spec["nodeSelector"] = object{"zone": "dc2"} }), immutableSelectorMessage},
		{"an update with one more pair", update(func(spec object) { spec["nodeSelector"].(object)["gpu"] = "yes" }), immutableSelectorMessage},
		{"an update without the pairs", update(func(spec object) { delete(spec, "nodeSelector") }), immutableSelectorMessage},
		{"an update without the terms", update(func(spec object) { delete(spec, "nodeSelectorTerms") }), immutableSelectorMessage},
		{"an update without either", update(func(spec object) { delete(spec, "nodeSelector"); delete(spec, "nodeSelectorTerms") }), selectorRequiredMessage},
		{"an update to other terms", update(func(spec object) { spec["nodeSelectorTerms"] = otherTerms }), immutableSelectorMessage},
		{"an update with one more term", update(func(spec object) {
			spec["nodeSelectorTerms"] = append(spec["nodeSelectorTerms"].([]any), otherTerms...)
		}), immutableSelectorMessage},
		{"an update with null pairs", update(func(spec object) { spec["nodeSelector"] = nil }), immutableSelectorMessage},
		{"an update with empty pairs", update(func(spec object) { spec["nodeSelector"] = object{} }), "spec.nodeSelector"},
		{"an update with empty terms", update(func(spec object) { spec["nodeSelectorTerms"] = []any{} }), "spec.nodeSelectorTerms"},
		{"an update without spec", updateObject(func(o object) { delete(o, "spec") }), "spec: Required"},
		{"an update with a null spec", updateObject(func(o object) { o["spec"] = nil }), "spec"},
		{"a merge patch to another value", patch(types.MergePatchType, `{"spec":{"nodeSelector":`+other+`}}`), immutableSelectorMessage},
		{"a merge patch that takes the pairs away", patch(types.MergePatchType, `{"spec":{"nodeSelector":null}}`), immutableSelectorMessage},
		{"a merge patch that takes one pair away", patch(types.MergePatchType, `{"spec":{"nodeSelector":{"disk":null}}}`), immutableSelectorMessage},
		{"a merge patch that takes the terms away", patch(types.MergePatchType, `{"spec":{"nodeSelectorTerms":null}}`), immutableSelectorMessage},
		{"a merge patch to other terms", patch(types.MergePatchType, `{"spec":{"nodeSelectorTerms":`+terms+`}}`), immutableSelectorMessage},
		{"a merge patch that takes spec away", patch(types.MergePatchType, `{"spec":null}`), "spec: Required"},
		{"a JSON patch that replaces the pairs", patch(types.JSONPatchType, `[{"op":"replace","path":"/spec/nodeSelector","value":`+other+`}]`), immutableSelectorMessage},
		{"a JSON patch that removes them and adds others", patch(types.JSONPatchType, `[{"op":"remove","path":"/spec/nodeSelector"},{"op":"add","path":"/spec/nodeSelector","value":`+other+`}]`), immutableSelectorMessage},
		{"a JSON patch that removes the terms and adds others", patch(types.JSONPatchType, `[{"op":"remove","path":"/spec/nodeSelectorTerms"},{"op":"add","path":"/spec/nodeSelectorTerms","value":`+terms+`}]`), immutableSelectorMessage},
		{"a JSON patch of one value of a term", patch(types.JSONPatchType, `[{"op":"replace","path":"/spec/nodeSelectorTerms/0/matchExpressions/0/values/0","value":"b"}]`), immutableSelectorMessage},
		{"a JSON patch that removes spec and adds other pairs", patch(types.JSONPatchType, `[{"op":"remove","path":"/spec"},{"op":"add","path":"/spec","value":{"nodeSelector":`+other+`}}]`), immutableSelectorMessage},
		{"a JSON patch that removes spec and adds other terms", patch(types.JSONPatchType, `[{"op":"remove","path":"/spec"},{"op":"add","path":"/spec","value":{"nodeSelectorTerms":`+terms+`}}]`), immutableSelectorMessage},
		{"a JSON patch that removes spec", patch(types.JSONPatchType, `[{"op":"remove","path":"/spec"}]`), "spec: Required"},
		{"an apply of another value", apply(object{"nodeSelector": object{"zone": "dc2"}}), immutableSelectorMessage},
		{"an apply of one more pair", apply(object{"nodeSelector": object{"gpu": "yes"}}), immutableSelectorMessage},
		{"an apply of other terms", apply(object{"nodeSelectorTerms": otherTerms}), immutableSelectorMessage},
	}
	c := adminClient(t)
	for i, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			before := createClass(t, c, i)
			err := test.write(t, c, before.Name)
			if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), test.wantErr) {
				t.Errorf("got %v, want an error that contains %q", err, test.wantErr)
			}
			var after v1alpha1.AffinityClass
			if err := c.Get(t.Context(), client.ObjectKeyFromObject(before), &after); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(before.Spec, after.Spec); diff != "" {
				t.Errorf("the class changed (-before +after):\n%s", diff)
			}
		})
	}
}

// Adding a selector is a change too, because nodeSelectorTerms and nodeSelector narrow each other.
func TestDeliveredSelector_CannotBeAdded(t *testing.T) {
	c := adminClient(t)
	createForTest(t, c, objects.Class("added-terms", labelPairs(1)))
	pairless := classWithTerms(term(newRequirement("k", "Exists")))
	pairless.Name = "added-pairs"
	createForTest(t, c, pairless)
	markDelivered(t, c, "added-terms")
	markDelivered(t, c, "added-pairs")
	added := map[string]error{
		"terms": patch(types.MergePatchType, `{"spec":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"k","operator":"Exists"}]}]}}`)(t, c, "added-terms"),
		"pairs": patch(types.MergePatchType, `{"spec":{"nodeSelector":{"k":"v"}}}`)(t, c, "added-pairs"),
	}
	for name, err := range added {
		if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), immutableSelectorMessage) {
			t.Errorf("%s: got %v, want the selector to be immutable", name, err)
		}
	}
}

// Server-side apply removes a field when its only manager applies the object without it.
func TestDeliveredSelector_CannotBeDroppedByServerSideApply(t *testing.T) {
	c := adminClient(t)
	const name = "given-up"
	if err := apply(object{"nodeSelector": object{"zone": "dc1"}})(t, c, name); err != nil {
		t.Fatal(err)
	}
	deleteAfterTest(t, c, name)
	markDelivered(t, c, name)
	err := apply(object{"description": "none"})(t, c, name)
	if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), immutableSelectorMessage) {
		t.Errorf("got %v, want the selector to be immutable", err)
	}
}

// markDelivered writes the status that the server gives a class of which one HelmRelease holds a copy.
func markDelivered(t *testing.T, c client.Client, name string) {
	t.Helper()
	status := client.RawPatch(types.MergePatchType, []byte(`{"status":{"releases":1,"deliveredReleases":1}}`))
	objects.Must(t, c.Status().Patch(t.Context(), objects.Class(name, nil), status))
}
