package check

import (
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates an Argo Rollout that takes its Pod template from another workload.

var rolloutKind = schema.GroupKind{Group: "argoproj.io", Kind: "Rollout"}

// workloadRef is the spec.workloadRef of a Rollout.
type workloadRef struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
}

func (r workloadRef) String() string { return r.Kind + " " + r.Name }

// resolveWorkloadRefs marks each Rollout as unchecked whose workload is not among the items. A Rollout
// that names a class gets the workload's template, because the Pods will belong to the Rollout. For
// any other Rollout, the workload's own result is enough.
func resolveWorkloadRefs(items []Item) {
	for i := range items {
		rollout, owner := &items[i], items[i].document.Object
		if rollout.workloadRef.Name == "" {
			continue
		}
		switch referenced := findTemplate(items, owner.Namespace, rollout.workloadRef); {
		case referenced == nil:
			rollout.Unchecked(fmt.Sprintf("spec.workloadRef names %s, which is not in the input; add its manifest", rollout.workloadRef))
		case owner.Annotations[policy.ClassAnnotation] != "":
			request := *referenced
			request.Template = &review.Template{Owner: owner, Path: referenced.Template.Path}
			rollout.requests = []*review.Request{&request}
		}
	}
}

// findTemplate returns the request for the Pod template of a workload, or nil.
func findTemplate(items []Item, namespace string, ref workloadRef) *review.Request {
	for i := range items {
		object, requests := items[i].document.Object, items[i].requests
		if object.Namespace == namespace && object.Kind == ref.Kind && object.Name == ref.Name && len(requests) == 1 && requests[0].Template != nil {
			return requests[0]
		}
	}
	return nil
}
