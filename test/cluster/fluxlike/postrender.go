package main

import (
	"bytes"
	"fmt"

	v2 "github.com/fluxcd/helm-controller/api/v2"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/yaml"
)

// rendered applies the release's post-renderers to the manifests in order. Each one is a
// kustomization of all objects.
func rendered(release *v2.HelmRelease, manifests *bytes.Buffer) (*bytes.Buffer, error) {
	for i, renderer := range release.Spec.PostRenderers {
		if renderer.Kustomize == nil || len(bytes.TrimSpace(manifests.Bytes())) == 0 {
			continue
		}
		made, err := kustomized(renderer.Kustomize, manifests.Bytes())
		if err != nil {
			return nil, fmt.Errorf("spec.postRenderers[%d]: %w", i, err)
		}
		manifests = bytes.NewBuffer(made)
	}
	return manifests, nil
}

func kustomized(by *v2.Kustomize, manifests []byte) ([]byte, error) {
	const objects = "objects.yaml"
	settings := types.Kustomization{Resources: []string{objects}}
	settings.APIVersion, settings.Kind = types.KustomizationVersion, types.KustomizationKind
	for _, patch := range by.Patches {
		asked := types.Patch{Patch: patch.Patch}
		if target := patch.Target; target != nil {
			asked.Target = &types.Selector{AnnotationSelector: target.AnnotationSelector, LabelSelector: target.LabelSelector}
			asked.Target.Group, asked.Target.Version, asked.Target.Kind = target.Group, target.Version, target.Kind
			asked.Target.Name, asked.Target.Namespace = target.Name, target.Namespace
		}
		settings.Patches = append(settings.Patches, asked)
	}
	for _, image := range by.Images {
		settings.Images = append(settings.Images, types.Image{Name: image.Name, NewName: image.NewName, NewTag: image.NewTag, Digest: image.Digest})
	}
	text, err := yaml.Marshal(settings)
	if err != nil {
		return nil, err
	}
	files := filesys.MakeFsInMemory()
	for name, content := range map[string][]byte{"kustomization.yaml": text, objects: manifests} {
		if err := files.WriteFile(name, content); err != nil {
			return nil, err
		}
	}
	made, err := krusty.MakeKustomizer(krusty.MakeDefaultOptions()).Run(files, ".")
	if err != nil {
		return nil, err
	}
	return made.AsYaml()
}
