package preview

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
)

// This file compares a workload with the stored one, to find out whether a rollout would start.

var (
	deploymentKind = schema.GroupKind{Group: appsv1.GroupName, Kind: "Deployment"}
	replicaSetKind = schema.GroupKind{Group: appsv1.GroupName, Kind: "ReplicaSet"}
	daemonSetKind  = schema.GroupKind{Group: appsv1.GroupName, Kind: "DaemonSet"}
)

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
	holdsTemplate := func(o *lineage.Object) bool {
		if o.GroupKind != storedKind || o.Namespace != d.Object.Namespace {
			return false
		}
		if storedKind == daemonSetKind {
			return o.Name == d.Object.Name
		}
		owner := controllerOf(o)
		return owner != nil && owner.Kind == deploymentKind.Kind && owner.Name == d.Object.Name
	}
	found, err := w.findStored(ctx, workloadList{storedKind, d.Object.Namespace}, holdsTemplate)
	if err != nil {
		w.unlisted = append(w.unlisted, fmt.Sprintf("the template of %s is assumed to start a rollout: %v", d.Object, err))
	}
	for _, stored := range found {
		if template, _, err := workload.Find(storedKind, stored.JSON); err == nil && podmodel.SameTemplate(applied.JSON, template.JSON) {
			update.Unchanged, update.Revision = true, revisionOf(template.JSON)
		}
	}
	return update
}

// storedReplicas returns the number of replicas that a workload keeps if its manifest sets none, as
// is usual with an autoscaler. It returns nil otherwise.
func (w *previewState) storedReplicas(ctx context.Context, d *manifest.Document) *int {
	kind := d.Object.GroupKind
	if kind.Group != appsv1.GroupName || kind == daemonSetKind || workload.Path(kind) == "" || replicasOf(d) != nil {
		return nil
	}
	stored, err := w.findStored(ctx, workloadList{kind, d.Object.Namespace}, func(o *lineage.Object) bool {
		return o.GroupKind == kind && o.Namespace == d.Object.Namespace && o.Name == d.Object.Name
	})
	if err != nil {
		w.unlisted = append(w.unlisted, fmt.Sprintf("%s is assumed to have one replica: %v", d.Object, err))
	}
	if len(stored) == 0 {
		return nil
	}
	return replicasOf(stored[0])
}

func replicasOf(d *manifest.Document) *int {
	var object struct{ Spec struct{ Replicas *int } }
	_ = json.Unmarshal(d.JSON, &object) // building the requests reports an invalid object
	return object.Spec.Replicas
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

// findStored returns the stored workloads that match. From a cluster it reads each list once.
func (w *previewState) findStored(ctx context.Context, list workloadList, match func(*lineage.Object) bool) ([]*manifest.Document, error) {
	if w.cluster == nil {
		return w.model.Owners.Find(match)
	}
	all, listed := w.workloads[list]
	if !listed {
		of := feed.Resource{GroupVersionKind: list.kind.WithVersion("v1"), Resource: state.Resource(list.kind)}
		if err := feed.Documents(ctx, w.cluster.Config, of, list.namespace, func(d *manifest.Document) error { all = append(all, d); return nil }); err != nil {
			return nil, err
		}
		w.workloads[list] = all
	}
	return slices.DeleteFunc(slices.Clone(all), func(d *manifest.Document) bool { return !match(d.Object) }), nil
}
