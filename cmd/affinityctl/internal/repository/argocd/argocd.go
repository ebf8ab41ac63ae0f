// Package argocd renders the sources of an Argo CD Application, from local files only.
//
// An Application's path is looked up in the checked directories, whatever revision it names.
//
// A chart's test and rollback hooks and its values schema are skipped. A chart from a chart repository, or a
// dependency, needs a copy in --charts or a file:// path, because nothing is downloaded.
package argocd

import (
	"cmp"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/lineage"
)

// Renderer renders Applications.
type Renderer struct {
	*checkout.Checkout
	Namespace string // for an Application without a destination namespace
	// KubeVersion and APIVersions are the capabilities for charts; see chart.Options.
	KubeVersion string
	APIVersions []string
	CustomAPIs  *check.CustomAPIs
}

// Rendered is what an Application deploys.
type Rendered struct {
	Cluster   string // empty for the cluster in which Argo CD runs
	Documents []manifest.Document
	// CreatesNamespace is true if the sync options let Argo CD apply managedNamespaceMetadata.
	CreatesNamespace bool
}

// Identify tells the checkout which repositories an Application names. Call it for all known
// Applications before rendering one.
func (r *Renderer) Identify(d *manifest.Document) {
	a, err := readApplication(d)
	if err != nil {
		return // Render reports it
	}
	for _, s := range a.sources() {
		r.Mention(s.repository(), s.Path)
	}
}

// Render returns the objects of an Application. If some sources fail, it returns the objects of the others, with
// an error that says which sources were not rendered.
func (r *Renderer) Render(d *manifest.Document) (Rendered, error) {
	a, err := readApplication(d)
	if err != nil {
		return Rendered{}, check.Omit(check.InvalidInput, "%v", err)
	}
	if len(a.sources()) == 0 {
		return Rendered{}, check.Omit(check.InvalidInput, "it has no source")
	}
	r.Identify(d)

	rendered := Rendered{Cluster: a.cluster(), CreatesNamespace: slices.Contains(a.Spec.SyncPolicy.Options, "CreateNamespace=true")}
	var failed error
	for _, s := range a.sources() {
		documents, err := r.renderSource(a, &s)
		failed = errors.Join(failed, err)

		// If two sources have the same object, the later one wins. Objects with generateName have no name, and are
		// all kept.
		isReplaced := func(earlier manifest.Document) bool {
			return slices.ContainsFunc(documents, func(d manifest.Document) bool {
				return d.Object.Name != "" && check.KeyOf(d.Object) == check.KeyOf(earlier.Object)
			})
		}
		rendered.Documents = slices.DeleteFunc(rendered.Documents, isReplaced)
		rendered.Documents = append(rendered.Documents, slices.DeleteFunc(documents, isNeverApplied)...)
	}
	return rendered, failed
}

func (r *Renderer) namespaceOf(a *application) string {
	return cmp.Or(a.Spec.Destination.Namespace, r.Namespace)
}

// helmHooks are the hooks of Helm that Argo CD runs. It ignores those for tests and rollbacks.
var helmHooks = []string{"crd-install", "pre-install", "post-install", "pre-upgrade", "post-upgrade", "pre-delete", "post-delete"}

// isNeverApplied reports whether an object is a hook that Argo CD does not run.
func isNeverApplied(d manifest.Document) bool {
	if hook := d.Object.Annotations["argocd.argoproj.io/hook"]; hook != "" {
		return hook == "Skip"
	}

	hooks := d.Object.Annotations["helm.sh/hook"]
	isRun := func(hook string) bool { return slices.Contains(helmHooks, strings.TrimSpace(hook)) }
	return hooks != "" && !slices.ContainsFunc(strings.Split(hooks, ","), isRun)
}

// MergeNamespace returns the existing Namespace, which may be nil, with the managed labels and annotations added.
// The result has the position of the Application.
func MergeNamespace(existing, managed *lineage.Object, application *manifest.Document) (*manifest.Document, error) {
	existing = cmp.Or(existing, &lineage.Object{})
	allLabels := labels.Merge(existing.Labels, managed.Labels)
	annotations := labels.Merge(existing.Annotations, managed.Annotations)

	text, _ := json.Marshal(map[string]any{ // strings and maps always encode
		"apiVersion": "v1", "kind": "Namespace", "metadata": map[string]any{"name": managed.Name, "labels": allLabels, "annotations": annotations},
	})
	d, err := manifest.Served(application.File, state.Namespace.WithVersion("v1"), text)
	if err == nil {
		d.Index, d.Line = application.Index, application.Line
	}
	return d, err
}
