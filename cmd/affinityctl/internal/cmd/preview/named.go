package preview

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds what KIND/NAME stands for, if it is not a Pod or a Machine.

// findNamed returns the named workload. For another kind, such as a HelmRelease or an operator's
// resource, it returns the workloads and Pods that belong to the object.
func (w *previewState) findNamed(ctx context.Context, ref source.ObjectRef) ([]*manifest.Document, error) {
	named, err := w.getObject(ctx, ref)
	if err != nil {
		return nil, err
	}
	if kind := named.Object.GroupKind; workload.Path(kind) != "" || kind == state.MachineSet {
		return []*manifest.Document{named}, nil
	}
	all, owners, err := w.listRunning(ctx, named.Object)
	if err != nil {
		return nil, err
	}
	var found []*manifest.Document
	for _, d := range all {
		if !createsOwnPods(d) {
			continue
		}
		switch chain := lineagecmd.NewReport(d.Object, lineage.Trace(ctx, d.Object, owners(d.Object.Namespace))); {
		case lineagecmd.PassesThrough(chain, named.Object):
			found = append(found, d)
		case chain.Outcome == "Unknown":
			w.unlisted = append(w.unlisted, fmt.Sprintf("%s may belong to it: %s", d.Object, chain.Why))
			w.partial = true
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("nothing to preview: no workload or Pod was found that belongs to %s", named.Object)
	}
	return found, nil
}

// getObject returns an object from the cluster or the snapshot. One that is missing is a usage
// error, because status 1 would mean that its Pods do not fit.
func (w *previewState) getObject(ctx context.Context, ref source.ObjectRef) (*manifest.Document, error) {
	if w.cluster != nil {
		d, err := w.cluster.GetObject(ctx, ref)
		if failure, ok := errors.AsType[exit.Error](err); ok && failure.Code == exit.CodeNegative {
			err = failure.Err
		}
		return d, err
	}
	found, err := w.model.Owners.Find(func(o *lineage.Object) bool { return o.Namespace == w.namespace && ref.Matches(o) })
	switch {
	case err != nil:
		return nil, err
	case len(found) > 0:
		return found[0], nil
	}
	return nil, fmt.Errorf("%s not found in namespace %s of the snapshot", ref, w.namespace)
}

// listRunning returns the workloads and Pods that may belong to an object, and a reader for their
// owners.
func (w *previewState) listRunning(ctx context.Context, ancestor *lineage.Object) (all []*manifest.Document, owners func(string) lineage.Getter, err error) {
	if w.cluster == nil {
		all, err = w.model.Owners.Find(func(o *lineage.Object) bool { return workload.Path(o.GroupKind) != "" })
		return append(all, w.pods...), func(string) lineage.Getter { return w.model.Owners }, err
	}
	reader, err := w.cluster.NewLineageReader(w.Releases())
	if err != nil {
		return nil, nil, err
	}
	namespaces, unlisted := lineagecmd.TargetNamespaces(ctx, w.cluster, reader, ancestor)
	for _, namespace := range namespaces {
		forbidden, err := w.cluster.VisitRunning(ctx, namespace, func(d *manifest.Document) error { all = append(all, d); return nil })
		if err != nil {
			return nil, nil, err
		}
		unlisted = append(unlisted, forbidden...)
	}
	for _, err := range unlisted {
		w.unlisted, w.partial = append(w.unlisted, err.Error()), true
	}
	return all, func(namespace string) lineage.Getter { return reader.Begin(namespace) }, nil
}

// createsOwnPods reports whether an object is a Pod or a built-in workload that has not finished, and
// that no other built-in workload stands for.
func createsOwnPods(d *manifest.Document) bool {
	if workload.Path(d.Object.GroupKind) == "" && d.Object.GroupKind != state.Pod {
		return false
	}
	if owner := controllerOf(d.Object); owner != nil && workload.Path(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()) != "" {
		return false
	}
	var object struct {
		Status struct {
			Phase      string
			Conditions []metav1.Condition
		}
	}
	_ = json.Unmarshal(d.JSON, &object) // building the requests reports an invalid object
	ended := func(c metav1.Condition) bool {
		return (c.Type == "Complete" || c.Type == "Failed") && c.Status == metav1.ConditionTrue
	}
	return object.Status.Phase != "Succeeded" && object.Status.Phase != "Failed" && !slices.ContainsFunc(object.Status.Conditions, ended)
}

func controllerOf(o *lineage.Object) *metav1.OwnerReference {
	return metav1.GetControllerOfNoCopy(&metav1.ObjectMeta{OwnerReferences: o.Owners})
}
