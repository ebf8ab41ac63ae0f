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

// mark begins each patch of ours: a comment, so that nothing else has to know of it.
const mark = "# " + RecordAnnotation + "\n"

// renderer is an element of spec.postRenderers as the HelmRelease of Flux has it.
type renderer struct {
	Kustomize struct {
		Patches []patch `json:"patches"`
	} `json:"kustomize"`
}

// patch is one of kustomize's. Group and Kind of its target are regular expressions.
type patch struct {
	Target target `json:"target"`
	Patch  string `json:"patch"`
}

type target struct {
	Group string `json:"group,omitempty"`
	Kind  string `json:"kind"`
}

// rendered has a post renderer set the class in what the chart renders, before those of
// the user.
func (r Release) rendered(class *affinityclass.Scheduling, written jsontext.Value) Release {
	theirs, err := elements(r.PostRenderers)
	if err != nil {
		return r
	}
	var ours renderer
	ours.Kustomize.Patches = patches(class)
	r.PostRenderers = text(append([]jsontext.Value{text(ours)}, theirs...))
	r.Record = string(text(record{Class: written}))
	return r
}

var settable = sync.OnceValue(func() []workload.Fields { return workload.Operators().Settable() })

// patches set the class in every Pod and Pod template of the kinds that are known. Those
// of one group that have their fields alike share a patch.
func patches(class *affinityclass.Scheduling) []patch {
	var all []patch
	for _, fields := range settable() {
		content := string(contentOf(&fields, class))
		group, kind := strings.ReplaceAll(fields.Kind.Group, ".", `\.`), fields.Kind.Kind
		if last := len(all) - 1; last >= 0 && all[last].Target.Group == group && all[last].Patch == mark+content {
			all[last].Target.Kind += "|" + kind
			continue
		}
		all = append(all, patch{target{group, kind}, mark + content})
	}
	return all
}

// contentOf is a strategic merge patch. Kustomize wants a kind and a name in it, and takes
// those of the target.
func contentOf(fields *workload.Fields, class *affinityclass.Scheduling) jsontext.Value {
	content := map[string]any{"apiVersion": "v1", "kind": "Any", "metadata": map[string]any{"name": "any"}}
	if len(class.NodeSelector) > 0 {
		set(content, fields.NodeSelector, class.NodeSelector)
	}
	if fields.NodeSelector == "" || !onlyLabels(class) {
		set(content, fields.NodeAffinity, class.NodeAffinity)
	}
	if len(class.Tolerations) > 0 {
		set(content, fields.Tolerations, class.Tolerations)
	}
	return text(content)
}

// set puts a value at a path; nowhere for an empty one.
func set(content map[string]any, path string, value any) {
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

// withoutOurs is a list of post renderers without that of ours; absent when no other is
// left.
func withoutOurs(list jsontext.Value) jsontext.Value {
	all, err := elements(list)
	if err != nil {
		return list
	}
	var theirs []jsontext.Value
	for _, each := range all {
		var r renderer
		if !bytes.Contains(each, []byte(RecordAnnotation)) || bounded.Unmarshal(each, &r, 0) != nil || len(r.Kustomize.Patches) == 0 || !strings.HasPrefix(r.Kustomize.Patches[0].Patch, mark) {
			theirs = append(theirs, each)
		}
	}
	switch {
	case len(theirs) == len(all):
		return list
	case len(theirs) == 0:
		return nil
	}
	return text(theirs)
}
