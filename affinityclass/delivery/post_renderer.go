package delivery

import (
	"bytes"
	"strings"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// This file passes an AffinityClass to a chart through kustomize patches in a post renderer of the
// HelmRelease.
//
// withPostRenderer puts one generated renderer in front of the user's own. buildPatches fills it with a patch for
// each kind that has scheduling fields. Some patches may apply only if an object has or lacks a field, and
// conditionalPatches builds those. patchMarker identifies the generated renderer, so that it can be removed again.

// patchMarker starts each generated patch. It is a YAML comment, so kustomize ignores it.
const patchMarker = "# " + RecordAnnotation + "\n"

// renderer is an element of a HelmRelease's spec.postRenderers.
type renderer struct {
	Kustomize struct {
		Patches []patch `json:"patches"`
	} `json:"kustomize"`
}

// patch is a kustomize patch. The Group and Kind of its target are regular expressions.
type patch struct {
	Target target `json:"target"`
	Patch  string `json:"patch"`
}

type target struct {
	Group              string `json:"group,omitempty"`
	Kind               string `json:"kind"`
	AnnotationSelector string `json:"annotationSelector,omitempty"`
}

func targetOf(kind schema.GroupKind) target {
	return target{Group: strings.ReplaceAll(kind.Group, ".", `\.`), Kind: kind.Kind}
}

// withPostRenderer implements the PostRenderer form. The generated renderer runs before the user's.
func (r Release) withPostRenderer(class *affinityclass.Scheduling, classJSON jsontext.Value) Release {
	userRenderers, err := listElements(r.PostRenderers)
	if err != nil {
		return r
	}

	var generated renderer
	generated.Kustomize.Patches = buildPatches(class)
	r.PostRenderers = marshal(append([]jsontext.Value{marshal(generated)}, userRenderers...))
	r.Record = string(marshal(record{Class: classJSON}))
	return r
}

var settableFields = sync.OnceValue(func() []workload.Fields { return workload.Operators().Settable() })

// buildPatches returns patches that set the class in the Pods and Pod templates of all known kinds.
// Adjacent kinds of one group share a patch if their field paths are equal.
func buildPatches(class *affinityclass.Scheduling) []patch {
	var patches, conditional []patch
	for _, fields := range settableFields() {
		next := patch{Target: targetOf(fields.Kind), Patch: mergePatch(classFields(&fields, class))}
		last := len(patches) - 1
		sharesLastPatch := last >= 0 && patches[last].Target.Group == next.Target.Group && patches[last].Patch == next.Patch
		if sharesLastPatch {
			patches[last].Target.Kind += "|" + next.Target.Kind
		} else {
			patches = append(patches, next)
		}

		// A patch may create a struct in which the kind's schema requires a list. Add that list where it is missing.
		if path := workload.RequiredList(fields.Kind); path != "" {
			ifMissing := workload.Condition{Path: path}
			content := map[string]any{}
			setNested(content, path, []any{})
			conditional = append(conditional, conditionalPatches(fields.Kind, ifMissing, content)...)
		}
	}

	for _, each := range workload.SettableIf() {
		conditional = append(conditional, conditionalPatches(each.Kind, each.If, classFields(&each.Fields, class))...)
	}
	return append(patches, conditional...)
}

// conditionalPatches returns patches that merge content into the objects of a kind that meet a
// condition, which is that a field is present, or that it is missing.
//
// Kustomize selects objects only by their metadata, so the patches copy the field to a
// temporary annotation, where a missing field becomes "null". A copy fails if the field's parents
// are missing, so they are first created in a temporary copy of the spec.
func conditionalPatches(kind schema.GroupKind, condition workload.Condition, content map[string]any) []patch {
	const (
		specCopy          = "affinityProbe" // the top-level field that holds the copy of the spec
		annotation        = "affinity-probe"
		annotationPointer = "/metadata/annotations/" + annotation
	)
	field := specCopy + strings.TrimPrefix(condition.Path, "spec")
	parent := field[:strings.LastIndex(field, ".")]

	parents := map[string]any{}
	setNested(parents, parent+"."+specCopy, true) // any key will do to create the parent
	setNested(parents, "metadata.annotations."+annotation, "unset")

	all := targetOf(kind)
	matching := targetOf(kind)
	if condition.Present {
		matching.AnnotationSelector = annotation + "!=null"
	} else {
		matching.AnnotationSelector = annotation + "=null"
	}

	type operation = map[string]string
	jsonPatch := func(operations ...operation) patch { return patch{all, string(marshal(operations))} }
	return []patch{
		// Copy the spec, and create the field's parents in the copy.
		jsonPatch(operation{"op": "copy", "from": "/spec", "path": "/" + specCopy}),
		{all, mergePatch(parents)},
		// Copy the field to the annotation, and patch the objects that the annotation selects.
		jsonPatch(operation{"op": "copy", "from": "/" + strings.ReplaceAll(field, ".", "/"), "path": annotationPointer}),
		{matching, mergePatch(content)},
		// Clean up.
		jsonPatch(operation{"op": "remove", "path": "/" + specCopy}, operation{"op": "remove", "path": annotationPointer}),
	}
}

// mergePatch returns content as a strategic merge patch. Kustomize requires a kind and a name in
// it, but uses those of the target, so mergePatch adds placeholders to content in place.
func mergePatch(content map[string]any) string {
	content["apiVersion"] = "v1"
	content["kind"] = "Any"
	setNested(content, "metadata.name", "any")
	return patchMarker + string(marshal(content))
}

// classFields returns an object with the class at the paths of the fields.
func classFields(fields *workload.Fields, class *affinityclass.Scheduling) map[string]any {
	content := map[string]any{}
	if len(class.NodeSelector) > 0 {
		setNested(content, fields.NodeSelector, class.NodeSelector)
	}

	affinity := class.NodeAffinity
	kindHasNodeSelector := fields.NodeSelector != ""
	if kindHasNodeSelector && isNodeSelectorOnly(class) {
		affinity.Required = nil // the node selector already expresses the whole class
	}
	if affinity.Required != nil || len(affinity.Preferred) > 0 {
		setNested(content, fields.NodeAffinity, affinity)
	}

	if len(class.Tolerations) > 0 {
		setNested(content, fields.Tolerations, class.Tolerations)
	}
	return content
}

// setNested sets the value at a dotted path. It does nothing if the path is empty.
func setNested(content map[string]any, path string, value any) {
	if path == "" {
		return
	}

	steps := strings.Split(path, ".")
	for _, step := range steps[:len(steps)-1] {
		below, ok := content[step].(map[string]any)
		if !ok {
			below = map[string]any{}
			content[step] = below
		}
		content = below
	}
	content[steps[len(steps)-1]] = value
}

// removeGeneratedRenderer returns the list without the generated renderer, or nil if none remain.
func removeGeneratedRenderer(list jsontext.Value) jsontext.Value {
	all, err := listElements(list)
	if err != nil {
		return list
	}

	var userRenderers []jsontext.Value
	for _, element := range all {
		if !isGeneratedRenderer(element) {
			userRenderers = append(userRenderers, element)
		}
	}

	switch {
	case len(userRenderers) == len(all):
		return list
	case len(userRenderers) == 0:
		return nil
	default:
		return marshal(userRenderers)
	}
}

// isGeneratedRenderer reports whether the first patch of a post renderer starts with patchMarker.
func isGeneratedRenderer(element jsontext.Value) bool {
	if !bytes.Contains(element, []byte(RecordAnnotation)) {
		return false // without decoding it
	}

	var r renderer
	if err := bounded.Unmarshal(element, &r, bounded.WholeText); err != nil {
		return false
	}
	patches := r.Kustomize.Patches
	return len(patches) > 0 && strings.HasPrefix(patches[0].Patch, patchMarker)
}

// KeepPatches returns r with the post renderers of the stored release, if the two differ only in the
// generated patches. Those change between versions of the server, and Flux would upgrade the release
// for that alone.
func (r Release) KeepPatches(stored Release) Release {
	if bytes.Equal(r.PostRenderers, stored.PostRenderers) {
		return r
	}
	// If the class or the values change, Flux upgrades the release anyway, so it gets the new patches.
	if r.Record != stored.Record || !equalJSON(r.Values, stored.Values) {
		return r
	}

	userRenderers := removeGeneratedRenderer(stored.PostRenderers)
	storedHasGenerated := len(userRenderers) != len(stored.PostRenderers) // removing it shortened the JSON text
	if storedHasGenerated && equalJSON(userRenderers, removeGeneratedRenderer(r.PostRenderers)) {
		r.PostRenderers = stored.PostRenderers
	}
	return r
}
