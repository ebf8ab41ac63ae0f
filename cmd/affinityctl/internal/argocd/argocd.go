// Package argocd renders the Argo CD Applications in the input of a check, from local files only.
//
// An Application's path is looked up in the checked directories, whatever revision it names. Nothing is
// downloaded, and nothing outside those directories and the chart directories is read.
package argocd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/kustomize"
	"github.com/cozystack/affinityclass/lineage"
)

// Renderer adds the objects of Applications to the input of one check.
type Renderer struct {
	Dirs      []string // the checked directories
	Charts    []string // directories that contain charts, or NAME=DIR for one chart
	Namespace string   // for an Application without a destination namespace
	// KubeVersion and APIVersions are the capabilities for charts; see chart.Options.
	KubeVersion string
	APIVersions []string
	// Expand sets Warnings, and Undeployed to the checked files that Applications only leave out.
	Warnings, Undeployed []string

	kustomize    kustomize.Builder
	used         sets.Set[string] // absolute paths of files and charts
	leftOut      sets.Set[string] // absolute paths that include or exclude rules out
	ownNames     []string         // names of the checked repository; empty if unknown
	repositories sets.Set[string] // names of the repositories in which paths were found
}

// pending is an Application, its item, and the objects that it deploys.
type pending struct {
	*application
	item      check.Item
	documents []manifest.Document
}

// maxApplications stops a chart that renders ever new Applications.
const maxApplications = 5000

// Expand renders the Applications among the items, and those that they deploy in turn. Their objects
// replace the items that were read from the same files. The objects for one destination cluster are
// added to in. Expand returns an Input for each other cluster, whose Namespaces may differ.
func (r *Renderer) Expand(in *check.Input) ([]check.Input, error) {
	r.used, r.leftOut, r.repositories = sets.New[string](), sets.New[string](), sets.New[string]()
	applications, err := r.renderAll(in)
	if err != nil || len(applications) == 0 {
		return nil, err
	}
	if len(r.repositories) > 1 {
		r.Warnings = append(r.Warnings, "the paths of several repositories were found in the checked directory: "+strings.Join(sets.List(r.repositories), ", ")+
			"; to tell them apart, check a Git checkout")
	}
	in.Items = slices.DeleteFunc(in.Items, func(item check.Item) bool {
		d := item.Document()
		if isApplication(d) || r.HasUsed(d.File) {
			return true
		}
		undeployed := len(d.JSON) == 0 && r.leftOut.Has(absolute(d.File)) // policy objects keep their JSON, and still apply
		if undeployed && !slices.Contains(r.Undeployed, d.File) {
			r.Undeployed = append(r.Undeployed, d.File)
		}
		return undeployed
	})
	clusters := map[string][]pending{}
	var policies []manifest.Document // a class may be deployed to only one of the clusters
	for _, p := range applications {
		in.Items, clusters[p.cluster()] = append(in.Items, p.item), append(clusters[p.cluster()], p)
		for _, d := range p.documents {
			if d.Object.GroupKind == state.AffinityClass {
				policies = append(policies, d)
			}
		}
	}
	shared := in.AsContext()
	shared.Context = slices.Concat(shared.Context, policies)
	in.Context = slices.Concat(in.Context, policies)
	var others []check.Input
	for i, name := range slices.Sorted(maps.Keys(clusters)) {
		items, err := r.itemsOf(clusters[name], in.Kinds, shared.Context)
		if err != nil {
			return nil, err
		}
		if i == 0 {
			in.Items = append(in.Items, items...)
			continue
		}
		shared.Items = items
		others = append(others, shared)
	}
	return others, nil
}

// HasUsed reports whether a file, or the directory of a chart, belongs to a source of an Application.
func (r *Renderer) HasUsed(path string) bool {
	return len(r.used) > 0 && r.used.Has(absolute(path)) || r.kustomize.HasRead(path)
}

func isApplication(d *manifest.Document) bool { return d.Object.GroupKind == check.ArgoApplication }

func (r *Renderer) namespaceOf(a *application) string {
	return cmp.Or(a.Spec.Destination.Namespace, r.Namespace)
}

// renderAll renders each distinct Application once.
func (r *Renderer) renderAll(in *check.Input) (all []pending, err error) {
	seen := sets.New[string]()
	enqueue := func(d *manifest.Document) error {
		if !isApplication(d) {
			return nil
		}
		a, err := readApplication(d)
		if err != nil || seen.Has(a.key()) {
			return err
		}
		if seen.Insert(a.key()); len(seen) > maxApplications {
			return d.WrapError(fmt.Errorf("the input has more than %d Applications", maxApplications))
		}
		item, err := in.Kinds.Item(d)
		all = append(all, pending{application: a, item: item})
		return err
	}
	for i := range in.Items {
		if err := enqueue(in.Items[i].Document()); err != nil {
			return nil, err
		}
	}
	r.identify(all)
	for i := 0; i < len(all); i++ {
		r.render(&all[i])
		for _, d := range all[i].documents {
			if err := enqueue(&d); err != nil {
				return nil, err
			}
		}
		if err := in.Kinds.Define(all[i].documents); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// render sets the documents of an Application, and records on its item what was not rendered.
func (r *Renderer) render(p *pending) {
	var missing, failures []string
	if len(p.sources()) == 0 {
		failures = append(failures, "it has no source")
	}
	for _, s := range p.sources() {
		documents, err := r.renderSource(p.application, &s)
		_, remoteBase := errors.AsType[*kustomize.RemoteError](err)
		switch why, notLocal := errors.AsType[unavailableError](err); {
		case notLocal:
			missing = append(missing, string(why))
		case remoteBase:
			missing = append(missing, err.Error())
		case err != nil && strings.Contains(err.Error(), "--enable-helm"):
			missing = append(missing, "the charts of a kustomization are not rendered; pipe the output of kustomize build --enable-helm to -f -")
		case err != nil:
			failures = append(failures, strings.Join(strings.Fields(err.Error()), " "))
		}
		p.documents = slices.DeleteFunc(p.documents, func(earlier manifest.Document) bool { // a later source wins
			return slices.ContainsFunc(documents, func(d manifest.Document) bool { return isSameObject(d.Object, earlier.Object) })
		})
		p.documents = append(p.documents, slices.DeleteFunc(documents, isNeverApplied)...)
	}
	p.item.MarkFollowed(missing, failures)
}

func isSameObject(a, b *lineage.Object) bool {
	return a.Name != "" && a.Name == b.Name && a.Namespace == b.Namespace && a.GroupKind == b.GroupKind
}

// isNeverApplied reports whether an object is a hook that Argo CD does not run, such as a Helm test.
func isNeverApplied(d manifest.Document) bool {
	if hook := d.Object.Annotations["argocd.argoproj.io/hook"]; hook != "" {
		return hook == "Skip"
	}
	return slices.Contains([]string{"test", "test-success", "test-failure"}, d.Object.Annotations["helm.sh/hook"])
}

// itemsOf returns the objects that Applications deploy to one cluster, followed by the Namespaces
// that they manage.
func (r *Renderer) itemsOf(applications []pending, kinds *check.Kinds, context []manifest.Document) (items []check.Item, err error) {
	namespaces := map[string]*lineage.Object{}
	note := func(d *manifest.Document) {
		if d.Object.GroupKind == state.Namespace {
			namespaces[d.Object.Name] = d.Object
		}
	}
	for i := range context {
		note(&context[i])
	}
	for _, p := range applications {
		for i := range p.documents {
			if note(&p.documents[i]); isApplication(&p.documents[i]) {
				continue
			}
			item, err := kinds.Item(&p.documents[i])
			if err != nil {
				return nil, err
			}
			item.SetApplication(p.name)
			items = append(items, item)
		}
	}
	for _, p := range applications {
		managed := p.item.ManagedNamespace()
		if managed == nil || managed.Name == "" || slices.ContainsFunc(p.documents, func(d manifest.Document) bool { return isSameObject(d.Object, managed) }) {
			continue // the Application's own Namespace manifest takes precedence
		}
		if !slices.Contains(p.Spec.SyncPolicy.Options, "CreateNamespace=true") {
			r.Warnings = append(r.Warnings, "Application "+p.name+": Argo CD applies managedNamespaceMetadata only with the sync option CreateNamespace=true; add it")
		}
		d, err := mergeNamespace(namespaces[managed.Name], managed, p.item.Document())
		if err != nil {
			return nil, err
		}
		note(d)
		item, err := kinds.Item(d)
		if err != nil {
			return nil, err
		}
		item.MarkDerived()
		items = append(items, item)
	}
	return items, nil
}

// mergeNamespace returns a Namespace, which may be nil, with the managed labels and annotations added.
// The result has the position of the Application.
func mergeNamespace(existing, managed *lineage.Object, application *manifest.Document) (*manifest.Document, error) {
	labels, annotations := map[string]string{}, map[string]string{}
	for _, from := range []*lineage.Object{cmp.Or(existing, managed), managed} {
		maps.Copy(labels, from.Labels)
		maps.Copy(annotations, from.Annotations)
	}
	text, _ := json.Marshal(map[string]any{ // plain data
		"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": managed.Name, "labels": labels, "annotations": annotations},
	})
	d, err := manifest.Served(application.File, state.Namespace.WithVersion("v1"), text)
	if err == nil {
		d.Index, d.Line = application.Index, application.Line
	}
	return d, err
}
