package chart

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"sigs.k8s.io/kustomize/api/krusty"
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

// applyPostRenderers runs a release's post renderers on one object, using kustomize. Objects are
// processed one at a time so that each keeps its position in the templates.
func applyPostRenderers(document *manifest.Document, renderers []kustomization, namespace string) (*manifest.Document, error) {
	for i := range renderers {
		text, err := renderers[i].apply(document.JSON)
		if err != nil {
			return nil, fmt.Errorf("spec.postRenderers[%d]: %w", i, err)
		}
		made, err := manifest.Read(document.File, bytes.NewReader(text), manifest.DefaultNamespace(namespace)) // a patch may change the kind or namespace
		if err != nil || len(made) != 1 {
			return nil, errors.Join(fmt.Errorf("spec.postRenderers[%d]: one object was turned into %d objects", i, len(made)), err)
		}
		changed := *document
		changed.JSON, changed.APIVersion, changed.Object, changed.Defaulted = made[0].JSON, made[0].APIVersion, made[0].Object, made[0].Defaulted
		document = &changed
	}
	return document, nil
}

func (k *kustomization) apply(object []byte) ([]byte, error) {
	files := filesys.MakeFsInMemory()
	settings, err := json.Marshal(map[string]any{
		"apiVersion": types.KustomizationVersion, "kind": types.KustomizationKind,
		"resources": []string{"object.json"}, "patches": k.Kustomize.Patches, "images": k.Kustomize.Images,
	})
	if err != nil {
		return nil, err
	}
	for name, text := range map[string][]byte{"kustomization.yaml": settings, "object.json": object} {
		if err := files.WriteFile(name, text); err != nil {
			return nil, err
		}
	}
	made, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(files, ".")
	if err != nil {
		return nil, err
	}
	if made.Size() != 1 {
		return nil, fmt.Errorf("one object was turned into %d objects", made.Size())
	}
	return made.Resources()[0].MarshalJSON()
}
