package gitops

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
)

// This file renders the Applications, ApplicationSets and Flux Kustomizations of a tree, and those that they
// deploy in turn. Such objects are called deployers, and to follow one is to render its sources and add the resulting
// objects to the tree. tree.add queues each new deployer, so follow ends when no more appear.

// These limits stop a source that deploys ever new deployers.
const (
	maxDeployers = 5000
	maxDepth     = 16
)

// follow renders the queued deployers and those that they deploy, and records the charts of the releases.
func (e *expander) follow(t *tree) {
	// From here on, the checkout records each file that is read in t.deployed.
	e.Usage = t.deployed
	for len(t.queue) > 0 {
		next := t.queue[0]
		t.queue = t.queue[1:]
		hasDirectories := len(e.Dirs)+len(e.ChartDirs) > 0
		switch {
		case next.depth >= maxDepth || len(t.deployers) > maxDeployers:
			next.followed = true // so that it is reported with this error alone
			next.err = fmt.Errorf("deployers are nested more than %d levels deep, or there are more than %d", maxDepth, maxDeployers)
		case next.Object.GroupKind == check.ArgoApplication:
			e.followApplication(t, next)
		case next.Object.GroupKind == check.ArgoApplicationSet:
			e.followApplicationSet(t, next)
		case hasDirectories: // it is a Flux Kustomization, which has no files to build without a directory
			e.followKustomization(t, next)
		}
	}

	// Find the charts last, because any of the deployers may have deployed the source of a release.
	for _, part := range t.parts {
		for _, o := range part.objects {
			if o.Object.GroupKind == lineage.HelmRelease {
				e.useChart(&o.Document, e.lookups.in(t, part.destination))
			}
		}
	}
}

func (e *expander) followApplication(t *tree, p pending) {
	// After an error, rendered still has the objects of the sources that could be rendered.
	rendered, err := e.Render(&p.Document)
	p.followed = true
	p.err = err
	p.createsNamespace = rendered.CreatesNamespace

	destination := t.part(rendered.Cluster)
	destination.applications = append(destination.applications, application{p.object, rendered.Documents})
	for i := range rendered.Documents {
		origin := check.Origin{Discovered: true, Application: p.Object.Name, Deployers: p.origin.DeployersThrough(&p.Document)}
		e.deploy(t, &object{Document: rendered.Documents[i], origin: origin}, rendered.Cluster, p.depth+1)
	}
}

// followApplicationSet does not run the set's generators. It adds the Applications from a file in which the user has
// saved them, if there is one.
func (e *expander) followApplicationSet(t *tree, p pending) {
	applications, isSaved, err := e.ReadGenerated(&p.Document)
	p.followed = isSaved
	p.err = err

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
	p.err = err
	t.missingVariableSources = append(t.missingVariableSources, missing...)

	// spec.kubeConfig sends the objects to another cluster. That cluster has no name here, so the namespace and the
	// JSON of the field identify it.
	destination := p.cluster
	if kubeConfig := string(k.Spec.KubeConfig); kubeConfig != "" && kubeConfig != "null" {
		destination = p.Object.Namespace + "/" + kubeConfig
	}

	for _, built := range objects {
		origin := check.Origin{
			Discovered:    true,
			Kustomization: p.Object.Namespace + "/" + p.Object.Name,
			Variables:     built.Variables,
			Deployers:     p.origin.DeployersThrough(&p.Document),
		}
		e.deploy(t, &object{Document: built.Document, origin: origin, err: built.Err}, destination, p.depth+1)
	}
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

// useChart marks the chart of a HelmRelease and its dependencies as used. A chart that nothing uses would be an
// entry, that is, the root of a tree of its own.
func (e *expander) useChart(release *manifest.Document, lookup flux.Lookup) {
	if len(e.Charts) == 0 { // the directory walk found no chart that could be an entry
		return
	}
	// The chart is loaded only for the side effect: finding a dependency records it as used.
	if options, err := chart.Locate(e.Checkout, lookup, release); err == nil && e.Contains(options.Dir) {
		_, _ = chart.Load(options) // installing the release reports the error
	}
}
