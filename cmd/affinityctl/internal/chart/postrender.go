package chart

import (
	"encoding/json"
	"fmt"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"github.com/cozystack/affinityclass/lineage/manifest"
)

// kustomization is an element of spec.postRenderers.
type kustomization struct {
	Kustomize struct {
		Patches []patch       `json:"patches"`
		Images  []types.Image `json:"images"`
	} `json:"kustomize"`
}

// patch has the fields that Flux has. Kustomize knows a path too, and would fetch it.
type patch struct {
	Patch  string          `json:"patch"`
	Target *types.Selector `json:"target"`
}

// postRendered is an object after what its release has it go through, by kustomize itself. It
// goes object by object, so that each keeps its place in the templates.
func postRendered(document *manifest.Document, renderers []kustomization) (*manifest.Document, error) {
	for i := range renderers {
		text, err := renderers[i].apply(document.JSON)
		if err != nil {
			return nil, fmt.Errorf("spec.postRenderers[%d]: %w", i, err)
		}
		changed := *document
		changed.JSON = text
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
		return nil, fmt.Errorf("%d objects come of one", made.Size())
	}
	return made.Resources()[0].MarshalJSON()
}
