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
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds what KIND/NAME stands for, if it is not a Pod or a Machine.

// isBuiltInWorkload reports whether a kind is built into Kubernetes and has a Pod template, like a Deployment.
func isBuiltInWorkload(kind schema.GroupKind) bool { return workload.Path(kind) != "" }

// findNamed returns the named workload. For another kind, such as a HelmRelease or an operator's
// resource, it returns the workloads and Pods that belong to the object. If it may have missed some, it
// sets s.partial, which makes the report incomplete, and adds the reason to s.gapNotes.
func (s *previewState) findNamed(ctx context.Context, ref source.ObjectRef) ([]*manifest.Document, error) {
	named, err := s.getObject(ctx, ref)
	if err != nil {
		return nil, err
	}
	if kind := named.Object.GroupKind; isBuiltInWorkload(kind) || kind == state.MachineSet {
		return []*manifest.Document{named}, nil
	}

	all, owners, err := s.listRunning(ctx, named.Object)
	if err != nil {
		return nil, err
	}

	var found []*manifest.Document
	for _, d := range all {
		if !createsOwnPods(d) {
			continue
		}

		// d belongs to the named object if that object is among its owners, at any level.
		outcome := lineage.Trace(ctx, d.Object, owners(d.Object.Namespace))
		chain := describe.NewOwnerChain(d.Object, outcome)
		switch {
		case describe.PassesThrough(chain, named.Object):
			found = append(found, d)
		case chain.Outcome == "Unknown":
			s.gapNotes = append(s.gapNotes, fmt.Sprintf("%s may belong to it: %s", d.Object, chain.Why))
			s.partial = true
		}
	}

	if len(found) == 0 {
		return nil, fmt.Errorf("nothing to preview: no workload or Pod was found that belongs to %s", named.Object)
	}
	return found, nil
}

// getObject returns an object from the cluster or the snapshot. One that is missing is a usage
// error, because status 1 would mean that its Pods do not fit.
func (s *previewState) getObject(ctx context.Context, ref source.ObjectRef) (*manifest.Document, error) {
	if s.cluster != nil {
		d, err := s.cluster.GetObject(ctx, ref)
		if failure, ok := errors.AsType[exit.Error](err); ok && failure.Code == exit.CodeNegative {
			err = failure.Err // drop the exit status 1
		}
		return d, err
	}

	found := s.model.Owners.Find(func(o *lineage.Object) bool { return o.Namespace == s.namespace && ref.Matches(o) })
	if len(found) > 0 {
		return found[0], nil
	}
	return nil, fmt.Errorf("%s not found in namespace %s of the snapshot", ref, s.namespace)
}

// listRunning returns the workloads and Pods that may belong to an object, and a reader for their
// owners. Like findNamed, it records in s what it could not list.
func (s *previewState) listRunning(ctx context.Context, ancestor *lineage.Object) (all []*manifest.Document, owners func(namespace string) lineage.Getter, err error) {
	fromSnapshot := s.cluster == nil
	if fromSnapshot {
		all = s.model.Owners.Find(func(o *lineage.Object) bool { return isBuiltInWorkload(o.GroupKind) })
		ownersInSnapshot := func(string) lineage.Getter { return s.model.Owners } // the same for every namespace
		return append(all, s.pods...), ownersInSnapshot, nil
	}

	reader, err := s.cluster.NewLineageReader(s.Releases())
	if err != nil {
		return nil, nil, err
	}

	namespaces, unlisted := describe.TargetNamespaces(ctx, s.cluster, reader, ancestor)
	for _, namespace := range namespaces {
		forbidden, err := s.cluster.VisitRunning(ctx, namespace, func(d *manifest.Document) error {
			all = append(all, d)
			return nil
		})
		if err != nil {
			return nil, nil, err
		}
		unlisted = append(unlisted, forbidden...)
	}

	for _, err := range unlisted {
		s.gapNotes = append(s.gapNotes, err.Error())
		s.partial = true
	}
	return all, func(namespace string) lineage.Getter { return reader.Begin(namespace) }, nil
}

// createsOwnPods reports whether an object is an unfinished Pod or built-in workload whose controller is
// not a built-in workload. A Deployment counts, for example, but its ReplicaSets and their Pods do not.
func createsOwnPods(d *manifest.Document) bool {
	if !isBuiltInWorkload(d.Object.GroupKind) && d.Object.GroupKind != state.Pod {
		return false
	}
	if owner := owners.Controller(d.Object.Owners); owner != nil && isBuiltInWorkload(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()) {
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
	isFinishedPod := object.Status.Phase == "Succeeded" || object.Status.Phase == "Failed"
	isFinishedJob := slices.ContainsFunc(object.Status.Conditions, ended)
	return !isFinishedPod && !isFinishedJob
}
