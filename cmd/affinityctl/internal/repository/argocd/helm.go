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

func (r *Renderer) renderRemoteChart(a *application, s *source) ([]manifest.Document, error) {
	wanted := chart.Reference{Name: s.Chart, Version: s.Revision, Repository: s.RepoURL}
	switch {
	case s.Chart == "":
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
	return r.renderChart(a, s, dir, dir)
}

// renderChart renders the chart in dir. root is the root of its repository.
func (r *Renderer) renderChart(a *application, s *source, root, dir string) ([]manifest.Document, error) {
	if err := r.UseChart(dir); err != nil {
		return nil, err
	}
	h := cmp.Or(s.Helm, &helmOptions{})
	options := chart.Options{
		Dir: dir, Release: cmp.Or(h.ReleaseName, a.name), Namespace: cmp.Or(h.Namespace, r.namespaceOf(a)),
		KubeVersion: cmp.Or(h.KubeVersion, r.KubeVersion), APIVersions: slices.Concat(h.APIVersions, r.APIVersions),
	}
	options.FindDependency, options.CustomAPIs = chart.DependenciesIn(r.Checkout), r.CustomAPIs
	var err error
	if options.Values, err = r.findValueFiles(a, s, root, dir); err != nil {
		return nil, err
	}
	overrides := chart.Overrides{Values: []byte(h.Values), SetLiteral: map[string]string{}}
	if h.ValuesObject != nil {
		overrides.Values, _ = json.Marshal(h.ValuesObject) // it was decoded from JSON
	}
	for _, p := range h.Parameters {
		list := &overrides.Set
		if p.ForceString {
			list = &overrides.SetString
		}
		*list = append(*list, p.Name+"="+escapeCommas(a.expand(s, p.Value)))
	}
	for _, p := range h.FileParameters {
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
	paths := make([]string, len(s.Helm.ValueFiles))
	for i, name := range s.Helm.ValueFiles {
		if paths[i], err = r.resolveFile(a, s, root, dir, name); err != nil {
			return nil, err
		}
	}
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
			if err := r.Confine(file); err != nil {
				return nil, err
			}
			r.Use(file)
			found = append(found, file)
		}
	}
	return found, nil
}

// resolveFile returns the path of an entry of valueFiles or fileParameters. The entry is relative to the
// chart, to the repository if it starts with a slash, or to another source if it starts with $REF.
func (r *Renderer) resolveFile(a *application, s *source, root, dir, name string) (string, error) {
	first, rest, _ := strings.Cut(name, "/")
	path := filepath.Join(dir, a.expand(s, name))
	switch ref := slices.IndexFunc(a.Spec.Sources, func(other source) bool { return other.Ref != "" && "$"+other.Ref == first }); {
	case strings.Contains(name, "://"), strings.Contains(name, "**"):
		return "", &check.Omission{Cause: check.ToolNotRun, Detail: "a values file is a URL or a recursive pattern, which is not read", Fix: renderedElsewhereFix}
	case ref >= 0:
		rest = a.expand(s, rest)
		repository := a.Spec.Sources[ref].repository()
		top, _, _ := strings.Cut(rest, "/") // the file itself may be missing
		other, err := r.FindRoot(repository, top)
		if known, identified := r.KnownRoot(repository); err != nil && identified { // so may its directory
			other, err = known, nil
		}
		if err != nil {
			return "", err
		}
		path = filepath.Join(other, rest)
	case first == "":
		path = filepath.Join(root, a.expand(s, rest))
	}
	return path, r.Confine(path)
}

// escapeCommas keeps Helm from splitting a parameter's value, unless it is a list in braces.
func escapeCommas(value string) string {
	if strings.HasPrefix(value, "{") && strings.HasSuffix(value, "}") {
		return value
	}
	return strings.NewReplacer(`\,`, `\,`, `,`, `\,`).Replace(value)
}
