package lineage_test

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// objectList is a Getter for a few objects. Package lineage/cluster has one that reads a cluster.
type objectList []*lineage.Object

func (l objectList) Get(_ context.Context, ref lineage.Ref) (*lineage.Object, error) {
	for _, object := range l {
		if object.GroupKind == ref.GroupKind && object.Namespace == ref.Namespace && object.Name == ref.Name {
			return object, nil
		}
	}
	return nil, lineage.ErrNotFound
}

// An owner reference leads from the Pod to its StatefulSet, and Flux's labels lead on to the HelmRelease.
func ExampleTrace() {
	const classLabel = "apps.cozystack.io/affinity-class"
	release := &lineage.Object{
		GroupKind: lineage.HelmRelease, Namespace: "shop", Name: "orders",
		Labels:  map[string]string{classLabel: "dc1"},
		Release: &lineage.Release{},
	}
	statefulSet := &lineage.Object{
		GroupKind: schema.GroupKind{Group: "apps", Kind: "StatefulSet"}, Namespace: "shop", Name: "db", UID: "1",
		Labels: map[string]string{lineage.LabelFluxName: "orders", lineage.LabelFluxNamespace: "shop"},
	}
	pod := &lineage.Object{
		GroupKind: schema.GroupKind{Kind: "Pod"}, Namespace: "shop", Name: "db-0",
		Owners: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "StatefulSet", Name: "db", UID: "1", Controller: new(true)}},
	}

	switch outcome := lineage.Trace(context.Background(), pod, objectList{release, statefulSet}).(type) {
	case lineage.Resolved:
		for _, hop := range outcome.Chain {
			fmt.Println(hop.Object)
		}
		fmt.Println("class:", outcome.Release.Labels[classLabel])
	case lineage.Unmanaged:
		fmt.Println("no release deploys", outcome.Top)
	default: // Ambiguous, Broken or Unknown
		fmt.Println("the release could not be determined")
	}
	// Output:
	// Pod shop/db-0
	// StatefulSet shop/db
	// HelmRelease shop/orders
	// class: dc1
}
