package compare

import (
	"fmt"
	"net/http"

	nodev1 "k8s.io/api/node/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds two conflicts between a Pod and its class that the server's verdict does not show.

// findHiddenViolation describes how a Pod contradicts its class, if its verdict says only that the server could not
// follow its owners. Otherwise it returns "".
func findHiddenViolation(scan Scan, it *admit.Item) string {
	isUnchecked := it.Verdict == review.Warned && (it.Reason == review.OwnerForbidden || it.Reason == review.OwnerBroken)
	if !isUnchecked || !it.HasNextPod() {
		return ""
	}

	limit, next := scan.LimitOf(it), scan.NextPodOf(it)
	required := nodeaffinity.GetRequiredNodeAffinity(next)
	for _, node := range scan.Cluster.Nodes() {
		isPinnedThere := next.Spec.NodeName == node.Name
		mayBeScheduledThere := next.Spec.NodeName == "" && constraints.NodeAccepts(node, next.Spec.Tolerations, required)
		if (isPinnedThere || mayBeScheduledThere) && !limit.Has(node) {
			return fmt.Sprintf("even after a restart it can run on node %s, which is outside %s", node.Name, limit)
		}
	}
	return ""
}

func (c *Change) addsHiddenViolation() bool {
	return c.After.details().hiddenViolation != "" && c.Before.details().hiddenViolation == ""
}

// findRuntimeConflict describes how the injection into a template conflicts with a RuntimeClass that only its running
// Pods have, or returns "". If the webhook that sets the RuntimeClass runs after ours, Kubernetes rejects the Pod.
func findRuntimeConflict(scan Scan, it *admit.Item) string {
	injection := it.NextInjection()
	namesRuntimeClass := it.PlacementSpec().RuntimeClassName != "" || it.AsStored().PlacementSpec().RuntimeClassName != ""
	if it.IsPod() || injection == nil || namesRuntimeClass {
		return ""
	}

	for _, pod := range it.Workload.Pods() {
		name := pod.AsStored().PlacementSpec().RuntimeClassName
		if hasOlderTemplate := pod.Current() != pod; name == "" || hasOlderTemplate {
			continue
		}

		class, _ := scan.Cluster.State.RuntimeClass(name)
		if class == nil { // it was not read, but the running Pod has its selector
			class = &nodev1.RuntimeClass{Scheduling: &nodev1.Scheduling{NodeSelector: nextpod.WithoutInjection(pod.ExistingPod()).Spec.NodeSelector}}
			class.Name = name
		}
		if _, _, err := podmodel.MergeScheduling(injection.NodeSelector, nil, class); err != nil {
			return "the injected " + err.Error() + ", which another webhook sets on its Pods; Kubernetes rejects them if that webhook runs after injection"
		}
	}
	return ""
}

// compareConflicts makes a new conflict the verdict after the change. A conflict with a RuntimeClass that exists on
// both sides is harmless, as far as the running Pods show.
func (c *Change) compareConflicts() {
	details := c.After.details() // a copy, because several Assessments share the Details
	accept := fix.Fix{Kind: fix.Correct, Actor: fix.User}
	switch {
	case details.runtimeConflict != "" && c.Before.details().runtimeConflict == "":
		c.After.Verdict, c.After.Reason, c.After.Code = review.Denied, diagnose.RejectedByPlugin.Reason(), http.StatusForbidden
		c.After.Message = details.runtimeConflict
		accept.Text = "first set runtimeClassName in its Pod template, and name a class that has the nodes of that runtime"
	case c.addsHiddenViolation():
		c.After.Message = details.hiddenViolation + "; also, " + details.verdict.Problem
		accept.Text = "first have its owner create the Pod with node constraints that keep it in the class"
	default:
		return
	}
	details.verdict = &advise.Advice{Problem: c.After.Message, Fixes: []fix.Fix{accept}}
	c.After.Details = new(details)
}
