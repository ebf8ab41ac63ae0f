package source

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file names the Kueue flavor of a workload that cannot run inside its class. Kueue adds a
// flavor's node labels and tolerations to the Pods, so the user finds them in no manifest.

// KueueFlavor is the reason of that finding.
const KueueFlavor review.Reason = "KueueFlavor"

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

// ExplainKueue adds a finding for each queued workload whose node constraints keep it from running.
// The cluster is nil for a snapshot. If Kueue's Workloads cannot be read, the finding names no flavor.
func ExplainKueue(ctx context.Context, cluster *Cluster, scan *audit.Scan) {
	byNamespace := map[string][]kueueWorkload{}
	for _, record := range scan.Workloads {
		if !failsOnNodeConstraints(record) {
			continue
		}
		queue := kueueQueue(record)
		if queue == "" {
			continue
		}
		workloads, listed := byNamespace[record.Object.Namespace]
		if !listed && cluster != nil {
			workloads = cluster.kueueWorkloads(ctx, record.Object.Namespace)
			byNamespace[record.Object.Namespace] = workloads
		}
		cause := fmt.Sprintf("Kueue adds the node labels and tolerations of a flavor of queue %s, which may be outside its class", queue)
		if flavors := flavorsOf(record, workloads); len(flavors) > 0 {
			cause = fmt.Sprintf("Kueue admitted it to flavor %s of queue %s, which constrains its Pods, and it holds that quota", strings.Join(flavors, ", "), queue)
		} else if len(workloads) > 0 {
			continue // Kueue has not chosen a flavor
		}
		objects := []audit.Object{record.Object}
		for _, s := range record.Standings {
			if s.Object != record.Object && s.Object != objects[len(objects)-1] {
				objects = append(objects, s.Object)
			}
		}
		change := review.Fix{Kind: fix.ChangeQueue, Actor: fix.User, Text: "use a queue whose flavors are inside its class, or add the class's nodeSelector to each Pod template that lacks it and recreate the workload"}
		scan.Problems = append(scan.Problems, audit.Problem{
			Reason: KueueFlavor, Severity: audit.SeverityProblem, Objects: objects,
			Workload: record.Object, Message: cause + "; " + change.Text, Advice: audit.Advice{Problem: cause, Fixes: []review.Fix{change}},
		})
	}
}

// kueueQueue returns the workload's LocalQueue, or "". The scan does not keep the labels of an owner
// of unknown kind, but Kueue also labels the Pod templates when it admits one.
func kueueQueue(record *audit.WorkloadRecord) (queue string) {
	if record.Owner != nil {
		queue = record.Owner.Labels["kueue.x-k8s.io/queue-name"]
	}
	for _, s := range record.Standings {
		request, _ := s.Review()
		queue = cmp.Or(queue, request.Pod.Metadata.Labels["kueue.x-k8s.io/local-queue-name"])
	}
	return queue
}

// failsOnNodeConstraints reports whether the workload is denied or Pending for a reason that a
// flavor can cause.
func failsOnNodeConstraints(record *audit.WorkloadRecord) bool {
	denied := slices.ContainsFunc(record.Standings, func(s *audit.Standing) bool {
		return s.Verdict == review.Denied && !s.Idle && slices.Contains([]review.Reason{review.ContractBroken, review.FenceBroken, review.ClassReserved}, s.Reason)
	})
	return denied || slices.ContainsFunc(record.Problems, func(p *audit.Problem) bool {
		return p.Reason == audit.PodsDenied || p.Reason == audit.PendingInClass && p.Cause != nil && p.Cause.Kind == audit.CauseSelector
	})
}

// kueueWorkloads returns the Workloads of a namespace, or nil if they cannot be read.
func (c *Cluster) kueueWorkloads(ctx context.Context, namespace string) []kueueWorkload {
	mapping, err := c.Mapper.RESTMapping(schema.GroupKind{Group: "kueue.x-k8s.io", Kind: "Workload"})
	if err != nil {
		return nil
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(mapping.GroupVersionKind.GroupVersion().WithKind("WorkloadList"))
	var decoded struct {
		Items []kueueWorkload `json:"items"`
	}
	if c.Reader.List(ctx, list, client.InNamespace(namespace)) != nil || runtime.DefaultUnstructuredConverter.FromUnstructured(list.UnstructuredContent(), &decoded) != nil {
		return nil
	}
	return decoded.Items
}

// flavorsOf returns the flavors that Kueue assigned to the workload or to its Pods, sorted.
func flavorsOf(record *audit.WorkloadRecord, workloads []kueueWorkload) (flavors []string) {
	isMember := func(owner metav1.OwnerReference) bool {
		is := func(o audit.Object) bool { return o.Kind == owner.Kind && o.Name == owner.Name }
		return is(record.Object) || slices.ContainsFunc(record.Standings, func(s *audit.Standing) bool { return is(s.Object) })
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
