package delivery

import (
	"bytes"
	"strings"
	"sync"

	"github.com/go-json-experiment/json/jsontext"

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
	Group string `json:"group,omitempty"`
	Kind  string `json:"kind"`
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
	var all []patch
	for _, fields := range settableFields() {
		content := string(patchContent(&fields, class))
		group, kind := strings.ReplaceAll(fields.Kind.Group, ".", `\.`), fields.Kind.Kind
		if last := len(all) - 1; last >= 0 && all[last].Target.Group == group && all[last].Patch == patchMarker+content {
			all[last].Target.Kind += "|" + kind
			continue
		}
		all = append(all, patch{target{group, kind}, patchMarker + content})
	}
	return all
}

// patchContent returns a strategic merge patch. Kustomize requires a kind and a name in it, but
// uses those of the target.
func patchContent(fields *workload.Fields, class *affinityclass.Scheduling) jsontext.Value {
	content := map[string]any{"apiVersion": "v1", "kind": "Any", "metadata": map[string]any{"name": "any"}}
	if len(class.NodeSelector) > 0 {
		setNested(content, fields.NodeSelector, class.NodeSelector)
	}
	if fields.NodeSelector == "" || !isNodeSelectorOnly(class) {
		setNested(content, fields.NodeAffinity, class.NodeAffinity)
	}
	if len(class.Tolerations) > 0 {
		setNested(content, fields.Tolerations, class.Tolerations)
	}
	return marshal(content)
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
