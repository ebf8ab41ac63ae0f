package chart

import (
	"bytes"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// Options control how a chart is rendered.
type Options struct {
	Dir       string   // a chart directory or archive
	Values    []string // values files; later ones take precedence
	Set       []string // key=value pairs, which take precedence over the files
	Release   string   // empty: the chart's name
	Namespace string
	// KubeVersion and APIVersions set .Capabilities. They default to Helm's newest Kubernetes
	// version and its built-in APIs.
	KubeVersion string
	APIVersions []string
	CustomAPIs  *check.CustomAPIs // more APIs, if set; the chart adds those of its crds/

	// FindDependency, if set, returns the directory or archive of a dependency that the chart in parent
	// does not have in charts/.
	FindDependency func(parent string, wanted Reference) (string, error)

	defaults   defaultValues
	isIgnored  func(file string) bool // if set, it reports the files that the source leaves out
	isUpgrade  bool
	skipSchema bool
	number     int // distinguishes several renderings of one chart; see filePath
}

// Chart is a loaded chart and the values of its release.
type Chart struct {
	options       Options
	chart         *helmchart.Chart
	values        map[string]any // the release's values, merged over the chart's defaults at render time
	userValues    map[string]any // values without the class; nil until a release has been applied
	lookup        Finder         // serves the template function lookup; if nil, lookups find nothing
	capabilities  *common.Capabilities
	delivery      delivery.Form // how the release passes the class to the chart
	injected      bool          // the class is injected into the chart's Pods
	plainHelm     bool          // nothing in the input shows that a HelmRelease installs the chart
	runsAllHooks  bool          // no HelmRelease says which hooks are run
	skippedSchema bool          // a values schema refers to another document, and was not applied
}

// Load reads a chart and its values. An error names the file.
func Load(o Options) (*Chart, error) {
	loaded, err := o.loadChart()
	if err != nil {
		return nil, fmt.Errorf("load chart %s: %w", o.Dir, err)
	}
	if loaded.Metadata.Type == "library" {
		return nil, fmt.Errorf("load chart %s: it is a library chart; check a chart that uses it", o.Dir)
	}

	if o.Release == "" {
		o.Release = loaded.Name()
	}
	o.Release = shortenReleaseName(o.Release)
	if err := chartutil.ValidateReleaseName(o.Release); err != nil {
		return nil, fmt.Errorf("--release-name %q: %w", o.Release, err)
	}

	c := &Chart{options: o, chart: loaded}
	c.values, err = readValues(o.Values, o.Set)
	if err != nil {
		return nil, err
	}
	c.capabilities, err = capabilities(o)
	if err != nil {
		return nil, err
	}
	return c, nil
}

func capabilities(o Options) (*common.Capabilities, error) {
	c := common.DefaultCapabilities.Copy()
	if o.KubeVersion != "" {
		version, err := common.ParseKubeVersion(o.KubeVersion)
		if err != nil {
			return nil, fmt.Errorf("--kube-version %q: %w", o.KubeVersion, err)
		}
		c.KubeVersion = *version
	}
	c.APIVersions = slices.Concat(check.BuiltInAPIs(), o.APIVersions)
	return c, nil
}

// ClassNamed returns the affinityClass value of the release, or "" if it is not set.
func (c *Chart) ClassNamed() (string, error) {
	switch named := c.values["affinityClass"].(type) {
	case nil:
		return "", nil
	case string:
		return named, nil
	default:
		return "", fmt.Errorf("the affinityClass value %v is not a string", named)
	}
}

// Template is one file of the chart and its rendered text.
type Template struct {
	File  string // path on disk, unless the chart or subchart is an archive
	Text  string
	Sub   bool // the file belongs to a subchart
	name  string
	isCRD bool // the file is in crds/
}

// Render returns the files of crds/, followed by the rendered templates sorted by name. An error
// names the file and line. Helm modifies the loaded chart while it renders.
func (c *Chart) Render() ([]Template, error) {
	wanted := c.chart.Metadata.KubeVersion
	if wanted != "" && !chartutil.IsCompatibleRange(wanted, c.capabilities.KubeVersion.String()) {
		return nil, fmt.Errorf("chart %s requires Kubernetes %s but would be rendered for %s; set --kube-version", c.options.Dir, wanted, c.capabilities.KubeVersion.Version)
	}

	// List records that a chart has seen the APIs. If a CRD is found after that, all charts are rendered again; see
	// CustomAPIs.EndPass. To avoid needless passes, call List only for a chart that reads APIVersions.
	if c.options.CustomAPIs != nil && c.mentions("APIVersions") {
		c.capabilities.APIVersions = slices.Concat(c.capabilities.APIVersions, c.options.CustomAPIs.List())
	}

	rendered, err := c.render(nil) // without line markers
	if err != nil {
		c.addOwnAPIs()
		if !c.options.skipSchema && c.schemaRejectsClass() {
			return nil, &closedSchemaError{c, err}
		}
		return nil, err
	}

	var templates []Template
	for _, crd := range c.chart.CRDObjects() {
		file := c.filePath(path.Join(c.chart.Name(), crd.Name))
		templates = append(templates, Template{File: file, Text: string(crd.File.Data), name: crd.Filename, isCRD: true})
	}
	for _, name := range slices.Sorted(maps.Keys(rendered)) {
		if strings.HasSuffix(name, "NOTES.txt") || strings.TrimSpace(rendered[name]) == "" {
			continue
		}
		inSubchart := strings.Contains(strings.TrimPrefix(name, c.chart.Name()+"/"), "charts/")
		templates = append(templates, Template{File: c.filePath(name), Text: normalizeSeparators(rendered[name]), Sub: inSubchart, name: name})
	}
	return templates, nil
}

// addOwnAPIs records the CRDs in crds/ of a chart that did not render. The chart may have failed because it requires
// those APIs, and the next pass then renders it with them.
func (c *Chart) addOwnAPIs() {
	if c.options.CustomAPIs == nil {
		return
	}
	for _, crd := range c.chart.CRDObjects() {
		documents, _ := manifest.Read(crd.Filename, bytes.NewReader(crd.File.Data)) // an invalid file defines nothing
		for i := range documents {
			c.options.CustomAPIs.Add(&documents[i])
		}
	}
}

// mentions reports whether one of the words is in the chart's template text.
func (c *Chart) mentions(words ...string) bool {
	return slices.ContainsFunc(c.templateTexts(), func(text []byte) bool {
		return slices.ContainsFunc(words, func(word string) bool { return bytes.Contains(text, []byte(word)) })
	})
}

// templateTexts returns the templates of the chart and its subcharts, and the files and values that tpl
// could render.
func (c *Chart) templateTexts() [][]byte {
	// The values are only searched for words, so fmt's default format is good enough.
	texts := [][]byte{fmt.Append(nil, c.values)}

	queue := []*helmchart.Chart{c.chart}
	for len(queue) > 0 {
		current := queue[0]
		queue = append(queue[1:], current.Dependencies()...)

		texts = append(texts, fmt.Append(nil, current.Values))
		for _, file := range slices.Concat(current.Templates, current.Files) {
			texts = append(texts, file.Data)
		}
	}

	// A text without a template action cannot use anything that it mentions.
	return slices.DeleteFunc(texts, func(text []byte) bool { return !bytes.Contains(text, []byte("{{")) })
}

// filePath converts Helm's template name to a path on disk.
//
// Several releases may install the same chart, and each result must lead back to its own rendering. So
// Platform.render numbers the renderings from 0, and filePath appends every number but 0 to the path.
// stripInstallNumber removes it before the path is printed.
func (c *Chart) filePath(name string) string {
	file := filepath.Join(c.options.Dir, filepath.FromSlash(strings.TrimPrefix(name, c.chart.Name()+"/")))
	if c.options.number > 0 {
		file += installNumberSeparator + strconv.Itoa(c.options.number)
	}
	return file
}

// installNumberSeparator is a byte that no real path contains.
const installNumberSeparator = "\x00"

// stripInstallNumber undoes the suffix that filePath adds.
func stripInstallNumber(file string) string {
	file, _, _ = strings.Cut(file, installNumberSeparator)
	return file
}
