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

// update returns whether the template of a workload is stored already. For a Deployment, it looks for a
// ReplicaSet that has the template, as the Deployment controller does. For a DaemonSet, it compares with the stored
// DaemonSet. If nothing matches, and for any other kind, it returns the zero Update, which means a changed template.
func (s *previewState) update(ctx context.Context, d *manifest.Document) *placement.Update {
	update := &placement.Update{}

	var storedKind schema.GroupKind // the kind that holds the templates of the running Pods
	switch d.Object.GroupKind {
	case deploymentKind:
		storedKind = replicaSetKind
	case daemonSetKind:
		storedKind = daemonSetKind
	default:
		return update
	}

	applied, _, err := workload.Find(d.Object.GroupKind, d.JSON)
	if err != nil {
		return update // building the requests reports it
	}

	belongsToWorkload := func(o *lineage.Object) bool {
		if o.GroupKind != storedKind || o.Namespace != d.Object.Namespace {
			return false
		}
		if storedKind == daemonSetKind {
			return o.Name == d.Object.Name
		}
		owner := controllerOf(o)
		return owner != nil && owner.Kind == deploymentKind.Kind && owner.Name == d.Object.Name
	}
	found, err := s.findStored(ctx, workloadList{storedKind, d.Object.Namespace}, belongsToWorkload)
	if err != nil {
		s.unlisted = append(s.unlisted, fmt.Sprintf("the template of %s is assumed to start a rollout: %v", d.Object, err))
	}

	for _, stored := range found {
		template, _, err := workload.Find(storedKind, stored.JSON)
		if err == nil && podmodel.SameTemplate(applied.JSON, template.JSON) {
			update.Unchanged = true
			update.Revision = revisionOf(template.JSON)
		}
	}
	return update
}

// storedReplicas returns the replicas of the stored workload if the manifest sets none, as is usual with an
// autoscaler. It returns nil if the manifest sets replicas, or if no stored workload is found.
func (s *previewState) storedReplicas(ctx context.Context, d *manifest.Document) *int {
	kind := d.Object.GroupKind
	hasReplicas := kind.Group == appsv1.GroupName && kind != daemonSetKind && isBuiltInWorkload(kind)
	if !hasReplicas || replicasOf(d) != nil {
		return nil
	}

	stored, err := s.findStoredVersion(ctx, d.Object)
	if err != nil {
		s.unlisted = append(s.unlisted, fmt.Sprintf("%s is assumed to have one replica: %v", d.Object, err))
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

// findStoredVersion returns the stored workload with the same kind, namespace and name, if there is one.
func (s *previewState) findStoredVersion(ctx context.Context, object *lineage.Object) ([]*manifest.Document, error) {
	return s.findStored(ctx, workloadList{object.GroupKind, object.Namespace}, func(o *lineage.Object) bool {
		return o.GroupKind == object.GroupKind && o.Namespace == object.Namespace && o.Name == object.Name
	})
}

// findStored returns the stored workloads that match. From a cluster, it reads only the given list, once. In a
// snapshot, it searches all objects, so match must check the kind and the namespace too.
func (s *previewState) findStored(ctx context.Context, list workloadList, match func(*lineage.Object) bool) ([]*manifest.Document, error) {
	fromSnapshot := s.cluster == nil
	if fromSnapshot {
		return s.model.Owners.Find(match)
	}

	all, listed := s.workloads[list]
	if !listed {
		resource := feed.Resource{GroupVersionKind: list.kind.WithVersion("v1"), Resource: state.Resource(list.kind)}
		err := feed.Documents(ctx, s.cluster.Config, resource, list.namespace, func(d *manifest.Document) error {
			all = append(all, d)
			return nil
		})
		if err != nil {
			return nil, err
		}
		s.workloads[list] = all
	}
	return slices.DeleteFunc(slices.Clone(all), func(d *manifest.Document) bool { return !match(d.Object) }), nil
}
