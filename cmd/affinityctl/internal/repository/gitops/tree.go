package gitops

import (
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	helmchart "helm.sh/helm/v4/pkg/chart/v2"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
	"github.com/cozystack/affinityclass/lineage"
)

// This file renders one entry, and the Applications and Flux Kustomizations that it deploys in turn.

// object is one deployed object.
type object struct {
	manifest.Document
	origin   check.Origin
	err      error // what was not evaluated of it, or of what it deploys
	followed bool  // it is a deployer, and its sources were rendered

	createsNamespace bool // it is an Application with the sync option CreateNamespace
}

// tree is everything that an entry deploys.
type tree struct {
	entry         *entry
	err           error      // what was not rendered of the entry itself
	notDeployable bool       // the entry is a component or a library chart
	parts         []*cluster // one for each destination

	own      sets.Set[string] // the files that the entry itself uses
	deployed *checkout.Usage  // the files that its deployers use
	seen     sets.Set[string] // its deployers
	missing  []string         // the sources of variables that were not found
	asked    map[lookupKey]*manifest.Document
	queue    []pending
}

// pending is a deployer that has not been followed yet.
type pending struct {
	*object
	cluster string // where the deployer itself is
	depth   int
}

// These limits stop a source that deploys ever new deployers.
const (
	maxDeployers = 5000
	maxDepth     = 16
)

func newTree(n *entry) *tree {
	return &tree{entry: n, own: sets.New[string](), deployed: checkout.NewUsage(), seen: sets.New[string](), asked: map[lookupKey]*manifest.Document{}}
}

// covers reports whether the tree evaluates another entry as it is deployed. A kustomization that the
// user named is evaluated even if it is the base of another.
func (t *tree) covers(n *entry) bool {
	isDeployed := t.deployed.Used.Has(n.key) || t.deployed.LeftOut.Has(n.key)
	return isDeployed || t.own.Has(n.key) && n.kind != namedKustomization
}

// render returns the tree of an entry. It fails only if a kustomization that the user named does not build.
func (e *expander) render(n *entry) (*tree, error) {
	t := newTree(n)
	e.Usage = &checkout.Usage{Used: t.own}
	var documents []manifest.Document
	switch n.kind {
	case deployerFile:
		for _, item := range n.deployers {
			t.add(&object{Document: *item.Document(), origin: item.Origin}, "", 0)
		}
	case namedKustomization:
		documents, t.err = e.Build(n.path, e.Namespace, kustomize.Options{Allow: func(string) error { return nil }})
		if _, needsDownload := errors.AsType[*check.Omission](t.err); t.err != nil && !needsDownload {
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
	e.Usage = t.deployed
	origin := check.Origin{Discovered: n.kind != namedKustomization, Deployers: []check.Source{{File: n.source(nil).File, Document: 1, Line: 1}}}
	for i := range documents {
		e.deploy(t, &object{Document: documents[i], origin: origin}, "", 0)
	}
	e.follow(t)
	return t, nil
}

func (e *expander) buildFound(t *tree) ([]manifest.Document, error) {
	if err := e.Confine(t.entry.key); err != nil {
		return nil, err
	}
	if _, t.notDeployable = kustomize.References(t.entry.key); t.notDeployable {
		return nil, nil
	}
	return e.Build(t.entry.path, e.Namespace, kustomize.Options{})
}

// renderSelfManaged returns the tree of the Flux Kustomization that deploys the kustomization in which
// it is defined, or nil if there is none. Only that tree has the variables and patches of the cluster.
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
		t := newTree(n)
		t.queue = []pending{{object: &object{Document: documents[i], origin: check.Origin{Discovered: true}}}}
		e.follow(t) // it deploys the Kustomization itself too
		if t.covers(n) && len(t.seen) > 0 {
			return t
		}
	}
	return nil
}

const unusedChartFix = "check it with --chart DIR --values FILE, or pass the output of helm template with -f; then leave it out with --exclude DIR"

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
	if t.notDeployable = metadata.Type == "library"; t.notDeployable {
		return nil, nil
	}
	unused := func(detail string) error {
		return &check.Omission{Cause: check.UnusedChart, Detail: detail, Fix: unusedChartFix}
	}
	if slices.ContainsFunc(e.ChartDirs, func(charts string) bool { return checkout.IsWithin(kustomize.Resolve(charts), t.entry.key) }) {
		return nil, unused("it is in --charts, but no release in the input deploys it")
	}
	if slices.ContainsFunc(metadata.Dependencies, func(d *helmchart.Dependency) bool { return d != nil && d.Name == "cozy-lib" }) {
		return nil, unused("it gets its class from a HelmRelease")
	}
	documents, err := chart.Objects(chart.Options{
		Dir: dir, Namespace: e.Namespace, KubeVersion: e.KubeVersion, APIVersions: e.APIVersions, FindDependency: chart.DependenciesIn(e.Checkout),
		CustomAPIs: e.CustomAPIs,
	}, chart.Overrides{}, e.Namespace)
	if _, explained := errors.AsType[*check.Omission](err); explained {
		return documents, err
	}
	if err != nil {
		return nil, &check.Omission{Cause: check.RenderFailed, Detail: "with its default values: " + strings.Join(strings.Fields(err.Error()), " "), Fix: unusedChartFix}
	}
	valuesFiles, _ := filepath.Glob(filepath.Join(dir, "*values*.y*ml")) // an invalid pattern matches nothing
	if slices.ContainsFunc(valuesFiles, func(file string) bool { return filepath.Base(file) != chartutil.ValuesfileName }) {
		return documents, unused("it was evaluated with values.yaml, but not with its other values files")
	}
	return documents, nil
}

// deploy adds a rendered object, unless it deploys others and --exclude names its file.
func (e *expander) deploy(t *tree, o *object, cluster string, depth int) {
	kind := o.Object.GroupKind
	if (IsDeployer(&o.Document) || kind == lineage.HelmRelease) && e.Directories.Excludes(o.File) {
		return
	}
	e.CustomAPIs.Add(&o.Document)
	t.add(o, cluster, depth)
}

// add adds an object to a cluster, and queues a deployer unless the tree already has it.
func (t *tree) add(o *object, destination string, depth int) {
	if IsDeployer(&o.Document) && o.err == nil {
		content, _ := o.Content()                // following it reports the error
		spec, _ := json.Marshal(content["spec"]) // it was decoded from JSON
		key := fmt.Sprint(destination, o.Object.Kind, o.Object.Name, string(spec))
		if o.Object.GroupKind == check.FluxKustomization { // its namespace selects its sources
			key += o.Object.Namespace
		}
		if t.seen.Has(key) {
			return
		}
		t.seen.Insert(key)
		t.queue = append(t.queue, pending{o, destination, depth})
	}
	t.part(destination).add(o)
}

func (t *tree) part(destination string) *cluster {
	at := slices.IndexFunc(t.parts, func(c *cluster) bool { return c.destination == destination })
	if at < 0 {
		at, t.parts = len(t.parts), append(t.parts, newCluster(destination, t.entry))
	}
	return t.parts[at]
}

// follow renders the queued deployers and those that they deploy, and records the charts of the releases.
func (e *expander) follow(t *tree) {
	e.Usage = t.deployed
	for len(t.queue) > 0 {
		next := t.queue[0]
		t.queue = t.queue[1:]
		switch {
		case next.depth >= maxDepth || len(t.seen) > maxDeployers:
			next.followed = true
			next.err = fmt.Errorf("deployers are nested more than %d levels deep, or there are more than %d", maxDepth, maxDeployers)
		case next.Object.GroupKind == check.ArgoApplication:
			e.followApplication(t, next)
		case next.Object.GroupKind == check.ArgoApplicationSet:
			e.followApplicationSet(t, next)
		case len(e.Dirs)+len(e.ChartDirs) > 0:
			e.followKustomization(t, next)
		}
	}
	for _, part := range t.parts {
		for _, o := range part.objects {
			if o.Object.GroupKind == lineage.HelmRelease {
				e.useChart(&o.Document, e.lookups.in(t, part.destination))
			}
		}
	}
}

func (e *expander) followApplication(t *tree, p pending) {
	rendered, err := e.Render(&p.Document)
	p.followed, p.err, p.createsNamespace = true, err, rendered.CreatesNamespace
	destination := t.part(rendered.Cluster)
	destination.applications = append(destination.applications, application{p.object, rendered.Documents})
	for i := range rendered.Documents {
		origin := check.Origin{Discovered: true, Application: p.Object.Name, Deployers: p.origin.DeployersThrough(&p.Document)}
		e.deploy(t, &object{Document: rendered.Documents[i], origin: origin}, rendered.Cluster, p.depth+1)
	}
}

func (e *expander) followApplicationSet(t *tree, p pending) {
	var applications []manifest.Document
	applications, p.followed, p.err = e.ReadGenerated(&p.Document)
	for i := range applications {
		origin := check.Origin{Discovered: true, Deployers: p.origin.DeployersThrough(&p.Document)}
		e.deploy(t, &object{Document: applications[i], origin: origin}, p.cluster, p.depth+1)
	}
}

func (e *expander) followKustomization(t *tree, p pending) {
	p.followed = true
	k, err := flux.Read(&p.Document)
	if err != nil {
		p.err = err
		return
	}
	objects, missing, err := k.Build(e.Checkout, e.lookups.in(t, p.cluster), e.Namespace)
	p.err, t.missing = err, append(t.missing, missing...)
	destination := p.cluster
	if kubeConfig := string(k.Spec.KubeConfig); kubeConfig != "" && kubeConfig != "null" {
		destination = p.Object.Namespace + "/" + kubeConfig
	}
	for _, built := range objects {
		origin := check.Origin{Discovered: true, Kustomization: p.Object.Namespace + "/" + p.Object.Name, Variables: built.Variables}
		origin.Deployers = p.origin.DeployersThrough(&p.Document)
		e.deploy(t, &object{Document: built.Document, origin: origin, err: built.Err}, destination, p.depth+1)
	}
}

// useChart records the chart of a HelmRelease and its dependencies, so that they are not entries.
func (e *expander) useChart(release *manifest.Document, lookup flux.Lookup) {
	if len(e.Charts) == 0 {
		return
	}
	if options, err := chart.Locate(e.Checkout, lookup, release); err == nil && e.Contains(options.Dir) {
		_, _ = chart.Load(options) // installing the release reports the error
	}
}
