package admit

import (
	"cmp"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Workload is the topmost owner of some Pods below their HelmRelease, such as a Deployment or an operator's resource, or
// a Pod that stands alone. Each of its Pods and Pod templates is an Item.
type Workload struct {
	Object  inventory.Object
	Kind    schema.GroupKind
	Owner   *lineage.Object // nil if it could not be read
	Release *lineage.Object // its HelmRelease, or nil
	Classes []string        // of all its Pods and templates
	// Items has its Templates, and then its Pods. It is empty if it has no Pods, and only Redundant templates.
	Items []*Item
	// CurrentPod is a Pod that was built from the template that the cluster has now, or nil.
	CurrentPod *Item
	// Controllers has the workload itself. It also has each controller below it that lacks Pods, such as a ReplicaSet.
	Controllers []*inventory.Controller

	Missing  int  // the Pods that its controllers want and do not have
	Pending  int  // the Pods for which the scheduler has found no node
	Gated    int  // the Pods that have scheduling gates
	Idle     bool // it has no Pods, and is suspended, finished or scaled to zero
	IsEdited bool // it is a copy with a proposed edit, made by Edited

	// DaemonPods holds the Pods that a DaemonSet lacks, or its template if it selects no node.
	DaemonPods []*Item
	// TooManyDaemonPods is true if not all of them could be built.
	TooManyDaemonPods bool
	// PluginAnnotations has the keys of the Namespace annotations with which an optional admission plugin would
	// change or reject its next Pod.
	PluginAnnotations []string
	// IgnoredClass is set if a class is named for its Pods where the server may not read it.
	IgnoredClass *evaluate.IgnoredClass
}

// Templates returns its Pod templates. An operator's resource can have several.
func (w *Workload) Templates() []*Item {
	if firstPod := slices.IndexFunc(w.Items, (*Item).IsPod); firstPod >= 0 {
		return slices.Clip(w.Items[:firstPod])
	}
	return w.Items
}

// Template returns the Pod template of a built-in workload, such as a Deployment. It is nil for any other workload.
func (w *Workload) Template() *Item {
	for _, template := range w.Templates() {
		if template.Object == w.Object && template.HasFullSpec() {
			return template
		}
	}
	return nil
}

// topTemplate returns the first template that no other workload controls, or nil.
func (w *Workload) topTemplate() *Item {
	for _, it := range w.Templates() {
		if !it.TemplateOf.Controlled {
			return it
		}
	}
	return nil
}

// Status returns the replicas, the update strategy and the progress of a workload that has a Template.
func (w *Workload) Status() *inventory.ControllerStatus { return &w.Template().TemplateOf.Status }

// RollsOut reports whether kubectl rollout restart replaces all its Pods.
func (w *Workload) RollsOut() bool { return w.Template() != nil && w.Status().RollsOut }

// Pods returns its existing Pods.
func (w *Workload) Pods() []*Item { return w.Items[len(w.Templates()):] }

// HasPods reports whether it has an existing Pod.
func (w *Workload) HasPods() bool { return len(w.Pods()) > 0 }

// HasPodOutside reports whether a Pod that is not exempt runs on a node outside its class.
func (w *Workload) HasPodOutside() bool {
	return slices.ContainsFunc(w.Pods(), func(pod *Item) bool { return pod.Outside && pod.Reason != review.Exempt })
}

// Representative returns the Item that stands for the whole workload: its first template, or else its first Pod.
// It is nil if there are no Items.
func (w *Workload) Representative() *Item { return cmp.Or(w.Items...) }

// PodOrTemplate returns an existing Pod, which has the labels and the affinity that admission has added. If there is
// none, it returns a template. The workload must have Items.
func (w *Workload) PodOrTemplate() *Item { return w.Items[len(w.Items)-1] }

// Plugins returns what other admission plugins do to its next Pod.
func (w *Workload) Plugins() Plugins {
	if it := w.Representative(); it != nil {
		return it.Plugins()
	}
	return Plugins{}
}
