package argocd

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	jsonpatch "github.com/evanphx/json-patch/v5"
	kjson "sigs.k8s.io/json"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file applies the .argocd-source files of a directory, which Argo CD Image Updater writes.
// Source: mergeSourceParameters of Argo CD's repository server.

// applyOverrideFiles merges the directory's .argocd-source files into the source.
func (r *Renderer) applyOverrideFiles(a *application, s *source, dir string) error {
	// One file applies to every Application, and a second one to this Application alone. The name of the second includes
	// the namespace only if the Application is outside Argo CD's own namespace, so try both names. filepath.Base
	// keeps a name with a slash from leading out of dir.
	shared := filepath.Join(dir, ".argocd-source.yaml")
	own := filepath.Join(dir, ".argocd-source-"+filepath.Base(a.namespace+"_"+a.name)+".yaml")
	if !checkout.Exists(own) {
		own = filepath.Join(dir, ".argocd-source-"+filepath.Base(a.name)+".yaml")
	}

	for _, file := range []string{shared, own} {
		if !checkout.Exists(file) {
			continue
		}
		text, err := r.ReadFile(file)
		if err != nil {
			return err
		}
		if err := s.override(text); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
	}
	return nil
}

// override merges the YAML of an override file into the options of the source.
func (s *source) override(text []byte) error {
	patch, err := readOverride(text)
	if err != nil {
		return err
	}
	original, _ := json.Marshal(s.fields) // it was decoded from JSON
	patched, err := jsonpatch.MergePatch(original, patch)
	if err != nil {
		return err
	}

	var merged source
	if err := json.Unmarshal(patched, &merged); err != nil {
		return err
	}
	if err := check.ValidateFields(check.ArgoApplication, map[string]any{"spec": map[string]any{"source": merged.fields}}); err != nil {
		return err
	}

	// Copy only the options of the tools, because an override file cannot change RepoURL, Path, Revision, Chart or Ref.
	s.Helm = merged.Helm
	s.Kustomize = merged.Kustomize
	s.Directory = merged.Directory
	s.Plugin = merged.Plugin
	s.fields = merged.fields
	return nil
}

// readOverride converts an override file to a JSON merge patch. Argo CD ignores the case of the field names in
// such a file, and Image Updater writes forceString as forcestring.
func readOverride(text []byte) ([]byte, error) {
	if err := manifest.CheckText(text); err != nil {
		return nil, err
	}
	converted, err := bounded.YAMLToJSON(text)
	if err != nil {
		return nil, err
	}
	var fields any
	if err := kjson.UnmarshalCaseSensitivePreserveInts(converted, &fields); err != nil {
		return nil, err
	}
	return json.Marshal(check.WithCanonicalNames(check.ArgoApplication, "spec.source", fields))
}
