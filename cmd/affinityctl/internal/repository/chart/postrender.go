package chart

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/lineage"
)

// This file applies the Kustomize post renderers of a HelmRelease to the rendered chart. Start at
// releaseSpec.postRender, which splits the objects into batches and passes each to applyPostRenderers.

// kustomization is an element of spec.postRenderers.
type kustomization struct {
	Kustomize struct {
		Patches []patch       `json:"patches"`
		Images  []types.Image `json:"images"`
	} `json:"kustomize"`
}

// patch has only the fields that Flux supports. Kustomize also has a path field, and would fetch it.
type patch struct {
	Patch  string          `json:"patch"`
	Target *types.Selector `json:"target"`
}

// applyPostRenderers runs a release's post renderers on all objects at once, as a patch without a target
// requires. Each object keeps its position, which is the file and the lines of its template.
func applyPostRenderers(documents []manifest.Document, renderers []kustomization, namespace string) ([]manifest.Document, error) {
	for i := range renderers {
		if len(documents) == 0 { // withPositions needs at least one input
			break
		}
		output, err := renderers[i].apply(documents)
		if err == nil {
			documents, err = withPositions(output, documents, namespace)
		}
		if err != nil {
			return nil, fmt.Errorf("spec.postRenderers[%d]: %w", i, err)
		}
	}
	return documents, nil
}

// withPositions converts the output of kustomize to documents with the positions of its input. The output has
// the order of the input, but lacks the objects that a patch deleted.
func withPositions(output []*resource.Resource, input []manifest.Document, namespace string) ([]manifest.Document, error) {
	var documents []manifest.Document
	for i, object := range output {
		// Match by index if nothing was deleted, and otherwise by kind and name. An object without a match gets the
		// position of the first input.
		original := input[0]
		if len(output) == len(input) {
			original = input[i]
		} else if at := slices.IndexFunc(input, func(d manifest.Document) bool { return isSameObject(&d, object) }); at >= 0 {
			original = input[at]
		}

		// Read the object again, because a patch may change its kind or namespace.
		text, err := object.MarshalJSON()
		if err != nil {
			return nil, err
		}
		patched, err := manifest.Read(original.File, bytes.NewReader(text), manifest.DefaultNamespace(namespace))
		if err != nil {
			return nil, err
		}

		// Take the content from the patched object, and the position from the original.
		for _, d := range patched {
			changed := original
			changed.JSON = d.JSON
			changed.APIVersion = d.APIVersion
			changed.Object = d.Object
			changed.Defaulted = d.Defaulted
			documents = append(documents, changed)
		}
	}
	return documents, nil
}

func isSameObject(d *manifest.Document, object *resource.Resource) bool {
	return d.Object.Kind == object.GetKind() && d.Object.Name == object.GetName()
}

// apply builds the documents with kustomize, in a file system in memory.
func (k *kustomization) apply(documents []manifest.Document) ([]*resource.Resource, error) {
	var objects []byte
	for i := range documents {
		objects = fmt.Appendf(objects, "---\n%s\n", documents[i].JSON)
	}
	settings, err := json.Marshal(map[string]any{
		"apiVersion": types.KustomizationVersion, "kind": types.KustomizationKind,
		"resources": []string{"objects.yaml"}, "patches": k.Kustomize.Patches, "images": k.Kustomize.Images,
	})
	if err != nil {
		return nil, err
	}

	files := filesys.MakeFsInMemory()
	for name, text := range map[string][]byte{"kustomization.yaml": settings, "objects.yaml": objects} {
		if err := files.WriteFile(name, text); err != nil {
			return nil, err
		}
	}

	made, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(files, ".")
	if err != nil {
		return nil, err
	}
	return made.Resources(), nil
}

// postRender applies the post renderers to a chart's objects, and adds spec.commonMetadata and the Flux labels that
// name the release. helm-controller adds that metadata in a post renderer of its own. A hook that skips post
// rendering therefore gets no Flux labels, and does not belong to the release.
func (s *releaseSpec) postRender(documents []manifest.Document, release *lineage.Object, namespace string) ([]manifest.Document, error) {
	metadata := s.CommonMetadata
	metadata.Labels = labels.Merge(metadata.Labels, labels.Set{lineage.LabelFluxName: release.Name, lineage.LabelFluxNamespace: release.Namespace})

	together, separate, untouched := s.groupForPostRendering(documents)
	var finished []manifest.Document
	for _, batch := range [][]manifest.Document{together, separate} {
		patched, err := applyPostRenderers(batch, s.PostRenderers, namespace)
		if err != nil {
			return nil, err
		}
		for i := range patched {
			labelled, err := metadata.AddTo(&patched[i])
			if err != nil {
				return nil, patched[i].WrapError(err)
			}
			finished = append(finished, *labelled)
		}
	}
	return append(finished, untouched...), nil
}

// groupForPostRendering splits a chart's objects by spec.postRenderStrategy: those for the main run of the
// post renderers, the hooks for a second run, and the hooks that are not post rendered.
func (s *releaseSpec) groupForPostRendering(documents []manifest.Document) (together, separate, untouched []manifest.Document) {
	counts := map[check.Key]int{}
	for i := range documents {
		counts[check.KeyOf(documents[i].Object)]++
	}

	for _, d := range documents {
		key := check.KeyOf(d.Object)
		sharesName := counts[key] > 1 // kustomize rejects that within one run
		switch {
		case !isHook(&d):
			together = append(together, d)
		case s.PostRenderStrategy == "nohooks":
			untouched = append(untouched, d)
		case s.PostRenderStrategy == "separate" || sharesName:
			separate = append(separate, d)
			// This copy has left the main run, so the last object with this name can stay in it.
			counts[key]--
		default:
			together = append(together, d)
		}
	}
	return together, separate, untouched
}
