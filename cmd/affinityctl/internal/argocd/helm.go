package argocd

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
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

func (r *Renderer) renderRemoteChart(a *application, s *source, name string) ([]manifest.Document, error) {
	dir, err := r.findChart(name, s.Revision)
	if err != nil {
		return nil, err
	}
	return r.renderChart(a, s, dir, dir)
}

// findChart returns the local copy of a chart from a chart repository.
func (r *Renderer) findChart(name, version string) (string, error) {
	if filepath.IsLocal(name) {
		if dir, found := chart.Find(r.Charts, name, version); found {
			return dir, nil
		}
	}
	return "", unavailable("the remote chart %s is not fetched; pass a copy with --charts %s=DIR", strings.TrimSpace(name+" "+version), name)
}

// useChart checks that a chart may be read, and records that it was used.
func (r *Renderer) useChart(dir string) error {
	r.used.Insert(absolute(dir))
	return r.confineTree(dir, map[string]bool{})
}

// renderChart renders the chart in dir. root is the root of its repository.
func (r *Renderer) renderChart(a *application, s *source, root, dir string) ([]manifest.Document, error) {
	if err := r.useChart(dir); err != nil {
		return nil, err
	}
	h := cmp.Or(s.Helm, &helmOptions{})
	options := chart.Options{
		Dir: dir, Release: cmp.Or(h.ReleaseName, a.name), Namespace: cmp.Or(h.Namespace, r.namespaceOf(a)),
		KubeVersion: cmp.Or(h.KubeVersion, r.KubeVersion), APIVersions: slices.Concat(h.APIVersions, r.APIVersions),
	}
	options.FindDependency = func(name, version, repository string) (found string, err error) {
		if path, local := strings.CutPrefix(repository, "file://"); local {
			found = filepath.Join(dir, path)
		} else if found, err = r.findChart(name, version); err != nil {
			return "", err
		}
		return found, r.useChart(found)
	}
	for _, name := range h.ValueFiles {
		found, err := r.findValues(a, s, root, dir, name)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 && !h.IgnoreMissingFiles {
			return nil, fmt.Errorf("values file %s of chart %s does not exist", name, dir)
		}
		options.Values = append(options.Values, found...)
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
		found, err := r.findValues(a, s, root, dir, p.Path)
		if err != nil || len(found) != 1 {
			return nil, cmp.Or(err, fmt.Errorf("file parameter %s of chart %s does not exist", p.Path, dir))
		}
		text, err := r.readFile(found[0])
		if err != nil {
			return nil, err
		}
		overrides.SetLiteral[p.Name] = string(text)
	}
	return chart.Objects(options, overrides, r.namespaceOf(a))
}

// findValues returns the existing files that an entry of valueFiles names. The entry is relative to the
// chart, to the repository if it starts with a slash, or to another source if it starts with $REF.
func (r *Renderer) findValues(a *application, s *source, root, dir, name string) ([]string, error) {
	first, rest, _ := strings.Cut(name, "/")
	path := filepath.Join(dir, a.expand(s, name))
	switch ref := slices.IndexFunc(a.Spec.Sources, func(other source) bool { return other.Ref != "" && "$"+other.Ref == first }); {
	case strings.Contains(name, "://"), strings.Contains(name, "**"):
		return nil, unavailable("a values file is a URL or a recursive pattern, which is not read")
	case ref >= 0:
		rest = a.expand(s, rest)
		top, _, _ := strings.Cut(rest, "/") // the file itself may be missing
		other, err := r.findRoot(a.Spec.Sources[ref].RepoURL, top)
		if err != nil {
			return nil, err
		}
		path = filepath.Join(other, rest)
	case first == "":
		path = filepath.Join(root, a.expand(s, rest))
	}
	if err := r.confine(path); err != nil {
		return nil, err
	}
	found := []string{path}
	if !exists(path) {
		found, _ = filepath.Glob(path) // an invalid pattern matches nothing
	}
	for _, file := range found {
		r.used.Insert(absolute(file))
		if err := r.confine(file); err != nil {
			return nil, err
		}
	}
	return found, nil
}

// escapeCommas keeps Helm from splitting a parameter's value, unless it is a list in braces.
func escapeCommas(value string) string {
	if strings.HasPrefix(value, "{") && strings.HasSuffix(value, "}") {
		return value
	}
	return strings.NewReplacer(`\,`, `\,`, `,`, `\,`).Replace(value)
}
