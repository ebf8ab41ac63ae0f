package source

import (
	"context"
	"maps"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file reads which ResourceFlavors Kueue has assigned to a workload. A flavor adds its own nodeSelector to the
// Pods, which may contradict their class, so the scan names the flavor in its finding.
//
// A lowercase "workload" is an object such as a Job. A capitalized Workload is Kueue's own object, which records the
// assignment. The parameters named members hold one workload and its Pods, so they are all in one namespace.

// kueueWorkload holds the fields of Kueue's Workload that name its job and its flavors.
type kueueWorkload struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
	Status   struct {
		Admission struct {
			PodSetAssignments []struct {
				Flavors map[string]string `json:"flavors"`
			} `json:"podSetAssignments"`
		} `json:"admission"`
	} `json:"status"`
}

// kueueFlavors returns the function for scan.Scanner.KueueFlavors, which lists Kueue's Workloads once for each
// namespace. The cluster is nil for a snapshot. If the Workloads cannot be read, the finding names no flavor.
//
// The function returns the flavors, and whether Kueue may have chosen the nodes of the members. That is ruled out
// only if the namespace has Workloads, and none has a flavor for the members.
func kueueFlavors(cluster *Cluster) func(context.Context, []inventory.Object) ([]string, bool) {
	byNamespace := map[string][]kueueWorkload{}
	return func(ctx context.Context, members []inventory.Object) ([]string, bool) {
		namespace := members[0].Namespace
		workloads, listed := byNamespace[namespace]
		if !listed && cluster != nil {
			workloads = cluster.kueueWorkloads(ctx, namespace)
			byNamespace[namespace] = workloads
		}

		flavors := flavorsOf(members, workloads)
		mayHaveChosen := len(flavors) > 0 || len(workloads) == 0 // without Workloads, Kueue's choice is unknown
		return flavors, mayHaveChosen
	}
}

// kueueWorkloads returns the Workloads of a namespace, or nil if they cannot be read.
func (c *Cluster) kueueWorkloads(ctx context.Context, namespace string) []kueueWorkload {
	mapping, err := c.Mapper.RESTMapping(schema.GroupKind{Group: "kueue.x-k8s.io", Kind: "Workload"})
	if err != nil {
		return nil
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind("WorkloadList"))
	if err := c.Reader.List(ctx, list, client.InNamespace(namespace)); err != nil {
		return nil
	}

	var decoded struct {
		Items []kueueWorkload `json:"items"`
	}
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(list.UnstructuredContent(), &decoded); err != nil {
		return nil
	}
	return decoded.Items
}

// flavorsOf returns the flavors that Kueue assigned to the workload or to its Pods, sorted.
func flavorsOf(members []inventory.Object, workloads []kueueWorkload) (flavors []string) {
	isMember := func(owner metav1.OwnerReference) bool {
		return slices.ContainsFunc(members, func(o inventory.Object) bool { return o.Kind == owner.Kind && o.Name == owner.Name })
	}
	for _, workload := range workloads {
		if slices.ContainsFunc(workload.Metadata.OwnerReferences, isMember) {
			for _, assignment := range workload.Status.Admission.PodSetAssignments {
				flavors = slices.AppendSeq(flavors, maps.Values(assignment.Flavors))
			}
		}
	}

	slices.Sort(flavors)
	return slices.Compact(flavors)
}
