package argocd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file renders a source that is a Helm chart.

type helmOptions struct {
	ReleaseName        string         `json:"releaseName"`
	Namespace          string         `json:"namespace"`
	KubeVersion        string         `json:"kubeVersion"`
	APIVersions        []string       `json:"apiVersions"`
	ValueFiles         []string       `json:"valueFiles"`
	IgnoreMissingFiles bool           `json:"ignoreMissingValueFiles"`
	Values             string         `json:"values"`
	ValuesObject       map[string]any `json:"valuesObject"` // replaces Values
	Parameters         []struct {
		Name        string `json:"name"`
		Value       string `json:"value"`
		ForceString bool   `json:"forceString"`
	} `json:"parameters"`
	FileParameters []struct {
		Name string `json:"name"`
		Path string `json:"path"`
	} `json:"fileParameters"`
}

// renderRemoteChart renders a chart of a chart repository or a registry, from its local copy.
func (r *Renderer) renderRemoteChart(a *application, s *source) ([]manifest.Document, error) {
	wanted := chart.Reference{Name: s.Chart, Version: s.Revision, Repository: s.RepoURL}
	switch {
	case s.Chart == "": // the oci:// URL includes the name of the chart
		wanted = chart.OCIReference(s.RepoURL, s.Revision)
	case s.RepoURL != "" && !strings.Contains(s.RepoURL, "://"): // Argo CD's form for a registry
		wanted.Repository = "oci://" + s.RepoURL
	}

	if err := s.checkOneTool(); err != nil {
		return nil, err
	}
	dir, err := chart.Find(r.Checkout, wanted)
	if err != nil {
		return nil, err
	}
	return r.renderChart(a, s, dir, dir) // a remote chart is in no Git repository, so it is its own root
}

// renderChart renders the chart in dir. root is the root of its repository.
func (r *Renderer) renderChart(a *application, s *source, root, dir string) ([]manifest.Document, error) {
	if err := r.UseChart(dir); err != nil {
		return nil, err
	}
	valueFiles, err := r.findValueFiles(a, s, root, dir)
	if err != nil {
		return nil, err
	}

	helm := cmp.Or(s.Helm, &helmOptions{})
	options := chart.Options{
		Dir:            dir,
		Values:         valueFiles,
		Release:        cmp.Or(helm.ReleaseName, a.name),
		Namespace:      cmp.Or(helm.Namespace, r.namespaceOf(a)),
		KubeVersion:    cmp.Or(helm.KubeVersion, r.KubeVersion),
		APIVersions:    slices.Concat(helm.APIVersions, r.APIVersions),
		CustomAPIs:     r.CustomAPIs,
		FindDependency: chart.DependenciesIn(r.Checkout),
	}

	// The values in the Application take precedence over the files.
	overrides := chart.Overrides{Values: []byte(helm.Values), SetLiteral: map[string]string{}}
	if helm.ValuesObject != nil {
		overrides.Values, _ = json.Marshal(helm.ValuesObject) // it was decoded from JSON
	}
	for _, p := range helm.Parameters {
		assignment := p.Name + "=" + escapeCommas(a.expand(s, p.Value))
		if p.ForceString {
			overrides.SetString = append(overrides.SetString, assignment)
		} else {
			overrides.Set = append(overrides.Set, assignment)
		}
	}
	for _, p := range helm.FileParameters {
		file, err := r.resolveFile(a, s, root, dir, p.Path)
		if err != nil {
			return nil, err
		}
		text, err := r.ReadFile(file)
		if err != nil {
			return nil, err
		}
		overrides.SetLiteral[p.Name] = string(text)
	}

	return chart.Objects(options, overrides, r.namespaceOf(a))
}

// findValueFiles returns the files of valueFiles in the order of their precedence. As in Argo CD, each
// file counts once, and a pattern leaves out the files that are also listed by name.
func (r *Renderer) findValueFiles(a *application, s *source, root, dir string) (found []string, err error) {
	if s.Helm == nil {
		return nil, nil
	}

	var paths []string
	for _, name := range s.Helm.ValueFiles {
		path, err := r.resolveFile(a, s, root, dir, name)
		if err != nil {
			return nil, err
		}
		paths = append(paths, path)
	}

	// A path that does not exist may be a pattern.
	for i, path := range paths {
		matches := []string{path}
		if !checkout.Exists(path) {
			matches, _ = filepath.Glob(path) // an invalid pattern matches nothing
		}
		if len(matches) == 0 && !s.Helm.IgnoreMissingFiles {
			return nil, fmt.Errorf("values file %s of chart %s does not exist", s.Helm.ValueFiles[i], dir)
		}

		for _, file := range matches {
			listedByName := file != path && slices.Contains(paths, file)
			if listedByName || slices.Contains(found, file) {
				continue
			}
			// resolveFile has checked only the pattern. A match may still link to a file outside the checkout.
			if err := r.Confine(file); err != nil {
				return nil, err
			}
			r.Use(file) // record that the file is used
			found = append(found, file)
		}
	}
	return found, nil
}

// resolveFile returns the path of an entry of valueFiles or fileParameters. The entry is relative to the
// chart, to the repository if it starts with a slash, or to another source if it starts with $REF.
// It fails for a path outside the directories that may be read.
func (r *Renderer) resolveFile(a *application, s *source, root, dir, name string) (string, error) {
	if strings.Contains(name, "://") || strings.Contains(name, "**") {
		return "", &check.Omission{Cause: check.ToolNotRun, Detail: "a values file is a URL or a recursive pattern, which is not read", Fix: renderedElsewhereFix}
	}

	first, rest, _ := strings.Cut(name, "/")
	// For $values/prod.yaml, look for the source that has "ref: values".
	ref := slices.IndexFunc(a.Spec.Sources, func(other source) bool { return other.Ref != "" && "$"+other.Ref == first })
	var path string
	switch {
	case ref >= 0:
		relative := a.expand(s, rest)
		otherRoot, err := r.findRootForFile(a.Spec.Sources[ref].repository(), relative)
		if err != nil {
			return "", err
		}
		path = filepath.Join(otherRoot, relative)
	case first == "": // the entry starts with a slash
		path = filepath.Join(root, a.expand(s, rest))
	default:
		path = filepath.Join(dir, a.expand(s, name))
	}
	return path, r.Confine(path)
}

// findRootForFile is like FindRoot for a file that may be missing, such as an optional values file. For
// envs/prod/values.yaml, it looks only for envs. If the repository is known to be the checked one, even envs need
// not exist.
func (r *Renderer) findRootForFile(repository checkout.Repository, path string) (string, error) {
	top, _, _ := strings.Cut(path, "/")
	root, err := r.FindRoot(repository, top)
	if err == nil {
		return root, nil
	}

	if root, isChecked := r.KnownRoot(repository); isChecked {
		return root, nil
	}
	return "", err
}

// escapeCommas keeps Helm from splitting a parameter's value, unless it is a list in braces.
func escapeCommas(value string) string {
	if strings.HasPrefix(value, "{") && strings.HasSuffix(value, "}") {
		return value
	}
	// The first pair keeps a comma that is already escaped from being escaped again.
	return strings.NewReplacer(`\,`, `\,`, `,`, `\,`).Replace(value)
}
