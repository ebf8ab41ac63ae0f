package chart

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file applies the Kustomize post renderers of a HelmRelease to the rendered chart.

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
// requires. Each object keeps its position in the templates.
func applyPostRenderers(documents []manifest.Document, renderers []kustomization, namespace string) ([]manifest.Document, error) {
	for i := 0; i < len(renderers) && len(documents) > 0; i++ {
		made, err := renderers[i].apply(documents)
		if err == nil {
			documents, err = withPositions(made, documents, namespace)
		}
		if err != nil {
			return nil, fmt.Errorf("spec.postRenderers[%d]: %w", i, err)
		}
	}
	return documents, nil
}

// withPositions converts the output of kustomize, which has the order of its input but may lack some objects.
func withPositions(made []*resource.Resource, input []manifest.Document, namespace string) (documents []manifest.Document, _ error) {
	for i, object := range made {
		if len(made) != len(input) {
			i = max(0, slices.IndexFunc(input, func(d manifest.Document) bool {
				return d.Object.Kind == object.GetKind() && d.Object.Name == object.GetName()
			}))
		}
		text, err := object.MarshalJSON()
		if err != nil {
			return nil, err
		}
		read, err := manifest.Read(input[i].File, bytes.NewReader(text), manifest.DefaultNamespace(namespace)) // a patch may change the kind or namespace
		if err != nil {
			return nil, err
		}
		for _, d := range read {
			changed := input[i]
			changed.JSON, changed.APIVersion, changed.Object, changed.Defaulted = d.JSON, d.APIVersion, d.Object, d.Defaulted
			documents = append(documents, changed)
		}
	}
	return documents, nil
}

func (k *kustomization) apply(documents []manifest.Document) ([]*resource.Resource, error) {
	var objects []byte
	for i := range documents {
		objects = fmt.Appendf(objects, "---\n%s\n", documents[i].JSON)
	}
	files := filesys.MakeFsInMemory()
	settings, err := json.Marshal(map[string]any{
		"apiVersion": types.KustomizationVersion, "kind": types.KustomizationKind,
		"resources": []string{"objects.yaml"}, "patches": k.Kustomize.Patches, "images": k.Kustomize.Images,
	})
	if err != nil {
		return nil, err
	}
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
