package preview

import (
	"context"
	"encoding/json"
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file finds the workloads that exist already: one that is previewed by name, and those that a
// manifest would update.

var (
	deploymentKind = schema.GroupKind{Group: appsv1.GroupName, Kind: "Deployment"}
	replicaSetKind = schema.GroupKind{Group: appsv1.GroupName, Kind: "ReplicaSet"}
	daemonSetKind  = schema.GroupKind{Group: appsv1.GroupName, Kind: "DaemonSet"}
)

// findWorkload returns the named object from the cluster or the snapshot.
func (w *previewState) findWorkload(ctx context.Context, ref source.ObjectRef) (*manifest.Document, error) {
	if w.cluster != nil {
		return w.cluster.GetObject(ctx, ref)
	}
	documents, err := w.model.Owners.Documents()
	if err != nil {
		return nil, err
	}
	for i := range documents {
		if d := &documents[i]; d.Object.Namespace == w.namespace && ref.Matches(d.Object) {
			if d.JSON == nil {
				return nil, errNoPods(ref)
			}
			return d, nil
		}
	}
	return nil, fmt.Errorf("%s not found in namespace %s of the snapshot", ref, w.namespace)
}

func errNoPods(ref source.ObjectRef) error {
	return fmt.Errorf("%s has no Pod template; preview one of its workloads or Pods instead", ref)
}

// update returns how a workload relates to the stored one. Like the Deployment controller, it looks
// for a ReplicaSet that has the template already. If it finds none, the template counts as changed.
func (w *previewState) update(ctx context.Context, d *manifest.Document) *placement.Update {
	update, storedKind := &placement.Update{}, d.Object.GroupKind
	if storedKind == deploymentKind {
		storedKind = replicaSetKind
	} else if storedKind != daemonSetKind {
		return update
	}
	applied, _, err := workload.Find(d.Object.GroupKind, d.JSON)
	if err != nil {
		return update // building the requests reports it
	}
	for _, stored := range w.listWorkloads(ctx, storedKind, d.Object.Namespace) {
		name := stored.Object.Name
		if storedKind == replicaSetKind {
			owner := metav1.GetControllerOfNoCopy(&metav1.ObjectMeta{OwnerReferences: stored.Object.Owners})
			if owner == nil || owner.Kind != deploymentKind.Kind {
				continue
			}
			name = owner.Name
		}
		if name != d.Object.Name {
			continue
		}
		if template, _, err := workload.Find(storedKind, stored.JSON); err == nil && podmodel.SameTemplate(applied.JSON, template.JSON) {
			update.Unchanged, update.Revision = true, revisionOf(template.JSON)
		}
	}
	return update
}

// revisionOf returns the pod-template-hash label of a template, or "".
func revisionOf(template []byte) string {
	var pod metav1.PartialObjectMetadata
	_ = json.Unmarshal(template, &pod) // SameTemplate has decoded it
	return pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]
}

// workloadList identifies the objects of a kind in a namespace.
type workloadList struct {
	kind      schema.GroupKind
	namespace string
}

// listWorkloads returns the stored workloads of a kind in a namespace. A failure becomes a note.
func (w *previewState) listWorkloads(ctx context.Context, kind schema.GroupKind, namespace string) []*manifest.Document {
	key := workloadList{kind, namespace}
	found, listed := w.workloads[key]
	if listed {
		return found
	}
	var err error
	if w.cluster != nil {
		of := feed.Resource{GroupVersionKind: kind.WithVersion("v1"), Resource: state.Resource(kind)}
		err = feed.Documents(ctx, w.cluster.Config, of, namespace, func(d *manifest.Document) error { found = append(found, d); return nil })
	} else {
		var all []manifest.Document
		all, err = w.model.Owners.Documents()
		for i := range all {
			if all[i].Object.GroupKind == kind && all[i].Object.Namespace == namespace {
				found = append(found, &all[i])
			}
		}
	}
	if err != nil {
		w.unlisted = append(w.unlisted, fmt.Sprintf("every template is assumed to start a rollout: %v", err))
	}
	w.workloads[key] = found
	return found
}
