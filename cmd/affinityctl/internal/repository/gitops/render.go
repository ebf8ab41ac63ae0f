package gitops

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// This file renders one entry, which is a file or directory at which a deployment may start, into the tree of objects
// that it deploys. follow.go renders the deployers among them: Applications, ApplicationSets and Flux Kustomizations.

const unusedChartFix = "check it with --chart DIR --values FILE, or pass the output of helm template with -f; then leave it out with --exclude DIR"

func unusedChart(detail string) error {
	return &check.Omission{Cause: check.UnusedChart, Detail: detail, Fix: unusedChartFix}
}

// render returns the tree of an entry. It fails only if a kustomization that the user named does not build.
func (e *expander) render(n *entry) (*tree, error) {
	// The entry's own objects go to the default cluster, and have no deployer above them.
	const (
		defaultDestination = ""
		topDepth           = 0
	)
	t := newTree(n)

	// Render the entry itself. The checkout records the files that this uses in t.entryFiles.
	e.Usage = &checkout.Usage{Used: t.entryFiles}
	var documents []manifest.Document
	switch n.kind {
	case deployerFile:
		for _, item := range n.deployers {
			t.add(&object{Document: *item.Document(), origin: item.Origin}, defaultDestination, topDepth)
		}
	case namedKustomization:
		allowAnyFile := func(string) error { return nil }
		// An Omission, such as a remote base that is not downloaded, stays in t.err and becomes a result. Any other
		// error ends the check.
		documents, t.err = e.Build(n.path, e.Namespace, kustomize.Options{Allow: allowAnyFile})
		_, needsDownload := errors.AsType[*check.Omission](t.err)
		if t.err != nil && !needsDownload {
			return nil, t.err
		}
	case foundKustomization:
		documents, t.err = e.buildFound(t)
	case foundChart:
		documents, t.err = e.renderFoundChart(t)
	}

	if managed := e.renderSelfManaged(n, documents); managed != nil {
		return managed, nil
	}

	// Add the objects, and follow the deployers among them.
	e.Usage = t.deployed
	entryFile := n.source(nil).File // the kustomization file or Chart.yaml
	origin := check.Origin{
		Discovered: n.kind != namedKustomization,
		Deployers:  []check.Source{{File: entryFile, Document: 1, Line: 1}},
	}
	for i := range documents {
		e.deploy(t, &object{Document: documents[i], origin: origin}, defaultDestination, topDepth)
	}
	e.follow(t)
	return t, nil
}

// buildFound builds a kustomization that a directory walk found, unless it is a component.
func (e *expander) buildFound(t *tree) ([]manifest.Document, error) {
	if err := e.Confine(t.entry.key); err != nil {
		return nil, err
	}
	if _, isComponent := kustomize.References(t.entry.key); isComponent {
		t.notDeployable = true
		return nil, nil
	}
	return e.Build(t.entry.path, e.Namespace, kustomize.Options{})
}

// renderSelfManaged handles a directory that deploys itself, such as flux-system in a bootstrapped cluster. documents
// is the plain build of the entry n. If it has a Flux Kustomization object whose spec.path includes n, Flux applies that
// object's variables and patches, which the plain build lacks. renderSelfManaged then returns the tree that the object
// deploys, to be used instead of documents. Otherwise it returns nil.
func (e *expander) renderSelfManaged(n *entry, documents []manifest.Document) *tree {
	lookup := flux.LookupIn(documents)
	for i := range documents {
		if documents[i].Object.GroupKind != check.FluxKustomization {
			continue
		}
		k, err := flux.Read(&documents[i])
		if err != nil {
			continue
		}
		artifact, err := k.Open(e.Checkout, lookup)
		if err != nil || !checkout.IsWithin(kustomize.Resolve(artifact.Dir), n.key) {
			continue
		}

		// Queue the Flux Kustomization without adding it to the tree. The build of its spec.path contains its own
		// manifest, so follow adds it.
		t := newTree(n)
		t.queue = []pending{{object: &object{Document: documents[i], origin: check.Origin{Discovered: true}}}}
		e.follow(t)

		// covers is also true if the source's ignore rules leave the entry out. So check that the build produced a
		// deployer too, as it must if the Flux Kustomization deploys its own manifest.
		producedDeployer := len(t.deployers) > 0
		if t.covers(n) && producedDeployer {
			return t
		}
	}
	return nil
}

// renderFoundChart renders a chart that nothing deploys with its default values, unless those are
// unlikely to be how it is installed.
func (e *expander) renderFoundChart(t *tree) ([]manifest.Document, error) {
	dir := t.entry.path
	if err := e.UseChart(dir); err != nil {
		return nil, err
	}
	metadata, err := chartutil.LoadChartfile(filepath.Join(dir, chartutil.ChartfileName))
	if err != nil {
		return nil, fmt.Errorf("load chart %s: %w", dir, err)
	}
	if metadata.Type == "library" {
		t.notDeployable = true
		return nil, nil
	}

	containsChart := func(charts string) bool { return checkout.IsWithin(kustomize.Resolve(charts), t.entry.key) }
	if slices.ContainsFunc(e.ChartDirs, containsChart) {
		return nil, unusedChart("it is in --charts, but no release in the input deploys it")
	}
	isCozyLib := func(d *helmchart.Dependency) bool { return d != nil && d.Name == "cozy-lib" }
	if slices.ContainsFunc(metadata.Dependencies, isCozyLib) {
		return nil, unusedChart("it gets its class from a HelmRelease")
	}

	options := chart.Options{
		Dir:            dir,
		Namespace:      e.Namespace,
		KubeVersion:    e.KubeVersion,
		APIVersions:    e.APIVersions,
		CustomAPIs:     e.CustomAPIs,
		FindDependency: chart.DependenciesIn(e.Checkout),
	}
	documents, err := chart.Objects(options, chart.Overrides{}, e.Namespace)
	if _, explained := errors.AsType[*check.Omission](err); explained {
		return documents, err
	}
	if err != nil {
		oneLine := strings.Join(strings.Fields(err.Error()), " ")
		return nil, &check.Omission{Cause: check.RenderFailed, Detail: "with its default values: " + oneLine, Fix: unusedChartFix}
	}

	// Another values file suggests that the chart is not installed with its defaults.
	valuesFiles, _ := filepath.Glob(filepath.Join(dir, "*values*.y*ml")) // an invalid pattern matches nothing
	if slices.ContainsFunc(valuesFiles, func(file string) bool { return filepath.Base(file) != chartutil.ValuesfileName }) {
		return documents, unusedChart("it was evaluated with values.yaml, but not with its other values files")
	}
	return documents, nil
}
