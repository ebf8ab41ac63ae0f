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
func (r Release) withPostRenderer(class *affinityclass.Scheduling, written jsontext.Value) Release {
	theirs, err := listElements(r.PostRenderers)
	if err != nil {
		return r
	}
	var ours renderer
	ours.Kustomize.Patches = buildPatches(class)
	r.PostRenderers = marshal(append([]jsontext.Value{marshal(ours)}, theirs...))
	r.Record = string(marshal(record{Class: written}))
	return r
}

var settableFields = sync.OnceValue(func() []workload.Fields { return workload.Operators().Settable() })

// buildPatches returns patches that set the class in the Pods and Pod templates of all known kinds.
// Adjacent kinds of one group share a patch if their field paths are equal.
func buildPatches(class *affinityclass.Scheduling) []patch {
	var all, conditional []patch
	for _, fields := range settableFields() {
		next := patch{targetOf(fields.Kind), mergePatch(classFields(&fields, class))}
		if last := len(all) - 1; last >= 0 && all[last].Target.Group == next.Target.Group && all[last].Patch == next.Patch {
			all[last].Target.Kind += "|" + next.Target.Kind
		} else {
			all = append(all, next)
		}
		if path := workload.RequiredList(fields.Kind); path != "" {
			content := map[string]any{}
			setNested(content, path, []any{})
			conditional = append(conditional, conditionalPatches(fields.Kind, workload.Condition{Path: path}, content)...)
		}
	}
	for _, each := range workload.SettableIf() {
		conditional = append(conditional, conditionalPatches(each.Kind, each.If, classFields(&each.Fields, class))...)
	}
	return append(all, conditional...)
}

// conditionalPatches returns patches that merge content into the objects of a kind that meet a
// condition. Kustomize selects objects only by their metadata, so the patches copy the field to a
// temporary annotation, where a missing field becomes "null". A copy fails if the field's parents
// are missing, so they are first created in a temporary copy of the spec.
func conditionalPatches(kind schema.GroupKind, condition workload.Condition, content map[string]any) []patch {
	const specCopy, annotation = "affinityProbe", "affinity-probe"
	field := specCopy + strings.TrimPrefix(condition.Path, "spec")
	prepare := map[string]any{}
	setNested(prepare, field[:strings.LastIndex(field, ".")]+"."+specCopy, true)
	setNested(prepare, "metadata.annotations."+annotation, "unset")

	all, matching := targetOf(kind), targetOf(kind)
	if matching.AnnotationSelector = annotation + "=null"; condition.Present {
		matching.AnnotationSelector = annotation + "!=null"
	}
	type operation = map[string]string
	jsonPatch := func(operations ...operation) patch { return patch{all, string(marshal(operations))} }
	return []patch{
		jsonPatch(operation{"op": "copy", "from": "/spec", "path": "/" + specCopy}),
		{all, mergePatch(prepare)},
		jsonPatch(operation{"op": "copy", "from": "/" + strings.ReplaceAll(field, ".", "/"), "path": "/metadata/annotations/" + annotation}),
		{matching, mergePatch(content)},
		jsonPatch(operation{"op": "remove", "path": "/" + specCopy}, operation{"op": "remove", "path": "/metadata/annotations/" + annotation}),
	}
}

// mergePatch returns content as a strategic merge patch. Kustomize requires a kind and a name in
// it, but uses those of the target.
func mergePatch(content map[string]any) string {
	content["apiVersion"], content["kind"] = "v1", "Any"
	setNested(content, "metadata.name", "any")
	return patchMarker + string(marshal(content))
}

// classFields returns an object with the class at the paths of the fields.
func classFields(fields *workload.Fields, class *affinityclass.Scheduling) map[string]any {
	content, affinity := map[string]any{}, class.NodeAffinity
	if len(class.NodeSelector) > 0 {
		setNested(content, fields.NodeSelector, class.NodeSelector)
	}
	if fields.NodeSelector != "" && isNodeSelectorOnly(class) {
		affinity.Required = nil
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
	var theirs []jsontext.Value
	for _, each := range all {
		var r renderer
		if !bytes.Contains(each, []byte(RecordAnnotation)) || bounded.Unmarshal(each, &r, 0) != nil || len(r.Kustomize.Patches) == 0 || !strings.HasPrefix(r.Kustomize.Patches[0].Patch, patchMarker) {
			theirs = append(theirs, each)
		}
	}
	switch {
	case len(theirs) == len(all):
		return list
	case len(theirs) == 0:
		return nil
	}
	return marshal(theirs)
}

// KeepPatches returns r with the post renderers of the stored release, if the two differ only in the
// generated patches. Those change between versions of the server, and Flux would upgrade the release
// for that alone.
func (r Release) KeepPatches(stored Release) Release {
	if r.Record != stored.Record || bytes.Equal(r.PostRenderers, stored.PostRenderers) || !equalJSON(r.Values, stored.Values) {
		return r
	}
	theirs := removeGeneratedRenderer(stored.PostRenderers)
	if len(theirs) != len(stored.PostRenderers) && equalJSON(theirs, removeGeneratedRenderer(r.PostRenderers)) {
		r.PostRenderers = stored.PostRenderers
	}
	return r
}
