package scan

import (
	"context"
	"errors"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/pager"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file evaluates the Pod templates that one HelmRelease has deployed.

// workloadPageSize is small, because a tenant controls the size of each workload.
const workloadPageSize = 10

// ReleaseViolations returns the message of each deployed Pod template of a release that violates
// its class, in any mode. It evaluates the built-in workloads that have the release's Flux labels,
// and the release's operator resources that have Pods. It skips Jobs, which run once. On error it
// also returns the messages found so far.
func (r *ServerScanner) ReleaseViolations(ctx context.Context, release *lineage.Object) (messages []string, _ error) {
	if !r.Synced() {
		return nil, errUnsynced
	}

	ctx, stop := context.WithTimeout(ctx, namespaceTimeout)
	defer stop()
	objects, err := dynamic.NewForConfig(r.Config)
	if err != nil {
		return nil, err
	}

	// Evaluate on a copy of the State, which watch events do not change meanwhile.
	evaluator := r.newEvaluator(r.State.Fork())
	namespace := release.TargetNamespace()
	var failures []error // errors.Join drops the nil ones
	check := func(resource string, object *unstructured.Unstructured) {
		found, err := templateViolations(ctx, evaluator, resource, object)
		messages = append(messages, found...)
		failures = append(failures, err)
	}

	// 1. The built-in workloads that no other workload controls.
	deployed := metav1.ListOptions{
		LabelSelector: labels.Set{lineage.LabelFluxName: release.Name, lineage.LabelFluxNamespace: release.Namespace}.String(),
		Limit:         workloadPageSize,
	}
	for _, kind := range workload.BuiltIn() {
		if kind.Kind == "Job" {
			continue
		}

		pages := pager.New(func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			return objects.Resource(kind.GroupVersion().WithResource(kind.Plural)).Namespace(namespace).List(ctx, options)
		})
		pages.PageBufferSize = 0 // do not queue pages in memory
		err := pages.EachListItem(ctx, deployed, func(item runtime.Object) error {
			if object, ok := item.(*unstructured.Unstructured); ok && metav1.GetControllerOf(object) == nil {
				check(kind.Plural, object)
			}
			return nil
		})
		failures = append(failures, err)
	}

	// 2. The resources of operators.
	owners, err := r.operatorResources(ctx, evaluator.Kinds.Custom, namespace, release)
	failures = append(failures, err)
	for _, owner := range owners {
		mapping, err := r.Mapper.RESTMapping(owner.GroupKind)
		if err != nil {
			failures = append(failures, client.IgnoreNotFound(err))
			continue
		}
		object, err := objects.Resource(mapping.Resource).Namespace(namespace).Get(ctx, owner.Name, metav1.GetOptions{})
		if err != nil {
			failures = append(failures, client.IgnoreNotFound(err))
			continue
		}
		check(mapping.Resource.Resource, object)
	}
	return messages, errors.Join(failures...)
}

// operatorResources returns the release's resources of known operators that own a Pod. It finds
// them through their Pods, because the server may get such resources but not list them.
func (r *ServerScanner) operatorResources(ctx context.Context, known *workload.Table, namespace string, release *lineage.Object) (owners []lineage.Ref, _ error) {
	seen := map[lineage.Ref]bool{}
	pods := feed.Resource{GroupVersionKind: state.Pod.WithVersion("v1"), Resource: "pods"}
	err := feed.Documents(ctx, r.Config, pods, namespace, func(pod *manifest.Document) error {
		// Look for an operator's resource directly below the release, such as the Cluster in the chain
		// Pod < Cluster < HelmRelease. A Pod that leads to no release has an empty chain.
		resolved, _ := lineage.Trace(ctx, pod.Object, r.Lineage.Begin(namespace)).(lineage.Resolved)
		for i := 1; i < len(resolved.Chain); i++ {
			below, above := resolved.Chain[i-1].Object, resolved.Chain[i].Object
			isBelowRelease := below != nil && above != nil && above.UID == release.UID
			if !isBelowRelease || !known.Has(below.GroupKind) {
				continue
			}

			owner := lineage.Ref{GroupKind: below.GroupKind, Name: below.Name}
			if !seen[owner] {
				seen[owner] = true
				owners = append(owners, owner)
			}
		}
		return ctx.Err()
	})
	return owners, err
}

// templateViolations returns the messages of an object's Pod templates that violate their class. If some templates
// cannot be evaluated, it still evaluates the others, and also returns the last error.
func templateViolations(ctx context.Context, evaluator *evaluate.Evaluator, resource string, object *unstructured.Unstructured) (messages []string, _ error) {
	text, err := object.MarshalJSON()
	if err != nil {
		return nil, err
	}
	document, err := manifest.Served(resource, object.GroupVersionKind(), text)
	if err != nil {
		return nil, err
	}
	requests, err := evaluator.Kinds.Requests(document)
	if err != nil {
		return nil, err
	}

	for _, request := range requests {
		v := evaluator.Verdict(ctx, request)
		violatesClass := v.Reason.LeavesClass() || v.Reason == review.ClassesConflict
		switch {
		case violatesClass:
			messages = append(messages, v.Message)
		case v.Facts.Err != nil:
			err = fmt.Errorf("evaluate %s: %w", document.Object, v.Facts.Err)
		}
	}
	return messages, err
}
