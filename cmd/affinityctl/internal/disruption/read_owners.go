package disruption

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file reads the workloads whose templates produce the replacements of evicted Pods.

// maxOwnerGets is the number of owners of one kind that are read one by one. Beyond it, one list of
// the kind is faster.
const maxOwnerGets = 200

func documentKey(d *manifest.Document) Key {
	return Key{GroupKind: d.Object.GroupKind, NamespacedName: types.NamespacedName{Namespace: d.Object.Namespace, Name: d.Object.Name}}
}

// readOwners reads the controllers of the Pods from the snapshot or the cluster. A controller that
// cannot be read is not an error here; Owners.findController reports it.
func readOwners(ctx context.Context, src *source.Source, snapshot *source.SnapshotOwners, pods []*corev1.Pod) (*Owners, error) {
	o := &Owners{Objects: map[Key]*manifest.Document{}, Failed: map[Key]error{}}
	fromSnapshot := len(src.Files) > 0
	if !fromSnapshot {
		return o, readClusterOwners(ctx, src, o, pods)
	}

	documents := snapshot.Documents()
	for i := range documents {
		o.Objects[documentKey(&documents[i])] = &documents[i]
	}
	return o, nil
}

// readClusterOwners reads the controllers of the Pods into o.
func readClusterOwners(ctx context.Context, src *source.Source, o *Owners, pods []*corev1.Pod) error {
	cluster, err := src.Connect()
	if err != nil {
		return err
	}

	wanted := map[schema.GroupKind]map[Key]bool{}
	want := func(key Key) {
		if wanted[key.GroupKind] == nil {
			wanted[key.GroupKind] = map[Key]bool{}
		}
		wanted[key.GroupKind][key] = true
	}
	for _, pod := range pods {
		key, hasTemplate := ControllerKey(pod)
		if hasTemplate {
			want(key)
		}
		// The Deployment's replica count decides whether a terminating Pod is still to be replaced.
		deployment, mayHaveDeployment := DeploymentOf(key)
		if mayHaveDeployment && pod.DeletionTimestamp != nil {
			want(deployment)
		}
	}

	for kind, keys := range wanted {
		keep := func(d *manifest.Document) error {
			if key := documentKey(d); keys[key] {
				// Copy the document, because List may reuse its memory after this call.
				o.Objects[key] = new(*d)
				o.Objects[key].JSON = slices.Clone(d.JSON)
			}
			return nil
		}
		if len(keys) > maxOwnerGets {
			if err := cluster.Objects().List(ctx, kind, corev1.NamespaceAll, keep); err == nil {
				continue
			}
		}

		// There are few owners, or the list failed, for example for lack of RBAC permissions.
		for key := range keys {
			o.Objects[key], o.Failed[key] = cluster.Objects().Get(ctx, kind, key.Namespace, key.Name)
		}
	}
	return ctx.Err()
}
