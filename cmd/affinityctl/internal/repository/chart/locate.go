package chart

import (
	"cmp"
	"path/filepath"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
)

// This file follows the source references of a HelmRelease to its chart. A source is a Flux object that says where
// files come from, such as a GitRepository or a HelmRepository. Locate calls byReference for spec.chartRef, and
// byTemplate for spec.chart. Most paths end in Find, which looks for a local copy of the chart.

// locator finds the chart of one HelmRelease.
type locator struct {
	*checkout.Checkout
	lookup    flux.Lookup
	file      string // of the release
	fallbacks []string
}

// Locate returns the options that load the chart of a HelmRelease, and records the chart as used in the checkout.
// fallbacks are further directories to search; see Find.
func Locate(c *checkout.Checkout, lookup flux.Lookup, release *manifest.Document, fallbacks ...string) (Options, error) {
	spec, err := readSpec(release)
	if err != nil {
		return Options{}, check.Omit(check.InvalidInput, "%v", err)
	}

	l := locator{c, lookup, release.File, fallbacks}
	var o Options
	if spec.ChartRef.Name != "" {
		o, err = l.byReference(spec.ChartRef, release.Object.Namespace)
	} else {
		o, err = l.byTemplate(spec.Chart.Kind, &spec.Chart.Spec, release.Object.Namespace)
	}
	if err != nil {
		return o, err
	}

	o.FindDependency = DependenciesIn(c)
	c.Use(o.Dir)
	// If the chart is inside the checked directory, its symbolic links must not lead out of that directory. A chart
	// elsewhere is one that the user named, or is next to one, so its links are not checked.
	if c.Contains(o.Dir) {
		err = c.ConfineTree(o.Dir)
	}
	return o, err
}

// byReference follows a chartRef. It normally takes the chart from the source object, because the name of a source
// says nothing about its chart. It looks for a chart by that name in only two cases: --charts has a NAME=DIR entry
// for it, or the reference has no kind, as in the release of a Cozystack application.
func (l locator) byReference(ref flux.Reference, namespace string) (Options, error) {
	source, err := flux.ReadSource(l.lookup, ref, namespace)
	if err != nil {
		return Options{}, err
	}
	if source.Unsupported != nil {
		return Options{}, source.Unsupported
	}

	_, hasChartsEntry := l.NamedChart[ref.Name]
	switch {
	case source.Found && ref.Kind == "HelmChart":
		return l.bySpec(&source.Spec.ChartSpec, source.Namespace)

	case source.Found && ref.Kind == "OCIRepository":
		return l.byOCIRepository(source)

	case hasChartsEntry || ref.Kind == "":
		dir, err := Find(l.Checkout, Reference{Name: ref.Name}, l.fallbacks...)
		return Options{Dir: dir}, err

	case source.Generator(l.lookup) != nil: // an ExternalArtifact that an ArtifactGenerator makes
		artifact, err := source.Open(l.Checkout, l.lookup, ".", l.file)
		if err != nil {
			return Options{}, err
		}
		return Options{Dir: artifact.Dir, isIgnored: artifact.Lacks}, artifact.Unsupported
	}
	return Options{}, check.Omit(check.MissingChart, "the URL of %s %s/%s in spec.chartRef is not in the input; add its manifest, or pass the chart with --charts %[3]s=DIR",
		ref.Kind, source.Namespace, ref.Name)
}

// byTemplate follows spec.chart, from which Flux creates a source of the given kind.
func (l locator) byTemplate(kind string, spec *flux.SourceSpec, namespace string) (Options, error) {
	isHelmChart := kind == "" || kind == "HelmChart"
	switch {
	case isHelmChart && spec.URL == "":
		return l.bySpec(&spec.ChartSpec, namespace)
	case kind == "OCIRepository" && spec.URL != "" && spec.Chart == "":
		return l.byOCIRepository(&flux.Source{Spec: *spec})
	}
	return Options{}, check.Omit(check.InvalidInput, "spec.chart needs either the kind HelmChart with spec.chart.spec.chart, or the kind OCIRepository with spec.chart.spec.url")
}

// byOCIRepository finds the chart that an OCIRepository holds.
func (l locator) byOCIRepository(source *flux.Source) (Options, error) {
	wanted := OCIReference(source.Spec.URL, cmp.Or(source.Revision(), "latest"))
	wanted.Insecure = source.Spec.Insecure
	dir, err := Find(l.Checkout, wanted, l.fallbacks...)
	return Options{Dir: dir}, err
}

// bySpec follows the spec of a HelmChart, or the same fields in spec.chart of a HelmRelease.
func (l locator) bySpec(spec *flux.ChartSpec, namespace string) (Options, error) {
	source, err := flux.ReadSource(l.lookup, spec.SourceRef, namespace)
	if err != nil {
		return Options{}, err
	}
	if source.Unsupported != nil {
		return Options{}, source.Unsupported
	}
	options := Options{defaults: defaultValues{files: spec.ValuesFiles, ignoreMissing: spec.IgnoreMissingFiles}}

	// For most sources, spec.chart is a name in a chart repository. An empty one also goes to Find, which rejects it.
	hasPaths := source.Kind == "GitRepository" || source.Kind == "Bucket"
	if !hasPaths || spec.Chart == "" {
		wanted := Reference{Name: spec.Chart, Version: spec.Version, Repository: source.Spec.URL, Insecure: source.Spec.Insecure}
		options.Dir, err = Find(l.Checkout, wanted, l.fallbacks...)
		return options, err
	}

	// The chart and its values files are paths in the source, and Flux ignores the version.
	artifact, openErr := source.Open(l.Checkout, l.lookup, spec.Chart, l.file)
	_, hasChartsEntry := l.NamedChart[spec.Chart] // --charts NAME=DIR takes precedence over the source
	if openErr == nil && !hasChartsEntry {
		options.Dir = artifact.Dir
		options.isIgnored = artifact.Lacks
		options.defaults.read = func(name string) ([]byte, error) { return l.ReadFile(filepath.Join(artifact.Root, name)) }
		return options, nil
	}

	// The source is not local, or the user named another copy of the chart.
	options.defaults.chartPath = spec.Chart
	options.Dir, err = Find(l.Checkout, Reference{Name: spec.Chart}, l.fallbacks...)

	// If Find fails, --charts has no entry for the chart, because Find would accept an entry of any version. Without
	// an entry, this point is reached only if Open has failed, so there are two errors to choose from. For a source
	// that is in the input, the error of Open is better, because it can say how to download the source. For any other
	// source the URL is unknown, so the error of Find is better, which asks for a copy with --charts.
	if err != nil && source.Found {
		return options, openErr
	}
	return options, err
}
