package advise

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file holds the advice that depends on what a rollout does to the template of a DaemonSet.

// describeLostNodes counts the current nodes that a DaemonSet loses to its new injection, or returns "". It leaves out
// the nodes that the author's own edit gives up. It names no node, because the author may not be allowed to list them.
func describeLostNodes(d *gather.Description, plan *inject.Plan, result inject.TemplateResult, stored *decoded.Pod) string {
	keepsInjection := result == inject.Refused || result == inject.Undetermined
	if stored == nil || !d.IsDaemonSetTemplate() || keepsInjection || d.Caches.Nodes == nil {
		return ""
	}

	// The author's template keeps the injected tolerations here, because the author has not removed them.
	written := d.Pod
	written.Edit(d.Record.Revert)
	if record := affinityclass.RecordedInjection(stored.Metadata.Annotations); record != nil {
		written.Spec.Tolerations = slices.Concat(written.Spec.Tolerations, record.Tolerations)
	}
	had, wants, gets := selectsNode(stored), selectsNode(&written), selectsNode(new(inject.TemplateAfter(d, plan, result)))

	var current, lost int
	for _, node := range d.Caches.Nodes() {
		if !had(node) {
			continue
		}
		current++
		if wants(node) && !gets(node) {
			lost++
		}
	}
	if lost == 0 {
		return ""
	}
	return fmt.Sprintf("the placement policy takes it off %d of its %d nodes, so its Pods there are deleted; affinityctl why shows its class and limits", lost, current)
}

// selectsNode returns a function that reports whether a DaemonSet with the template wants a Pod on a node.
func selectsNode(template *decoded.Pod) func(*corev1.Node) bool {
	matcher := nodeMatcher{required: nodeaffinity.GetRequiredNodeAffinity(template.Core()), tolerations: template.Spec.Tolerations}
	return func(node *corev1.Node) bool { return matcher.match(node) == noMismatch }
}

// templateToRestart describes the template of the Pod's DaemonSet. It returns nil if a restart cannot be predicted.
func (a *adviser) templateToRestart() *gather.Description {
	daemonSet := a.daemonSet()
	if daemonSet == nil || !a.isInjectionOn() || a.isLarge() || a.Kind == gather.TolerationChange {
		return nil
	}

	// The review for reserved nodes resolves no class and cannot inject one again, so it keeps the present injection.
	pod := a.written
	if a.Template != nil && a.namesOwnClass() && len(a.Classes.Names) == 0 {
		pod = a.Pod
	}

	// A Pod stands for its template, which the server does not read.
	template := a.WithPod(pod, nil)
	template.Kind = gather.PodTemplate
	template.Template = &decoded.Template{Owner: daemonSet}
	template.Pod.Spec.NodeName = ""
	template.PinnedNode = ""
	template.Injects = true
	return template
}

// restartLosesAllNodes reports whether a restart would take a DaemonSet off all nodes. A Pod does not show the node
// affinity of its template, so the result for a Pod misses a loss that only this affinity causes.
func (a *adviser) restartLosesAllNodes() bool {
	template := a.templateToRestart()
	if template == nil {
		return false
	}

	hasNode := func(pod decoded.Pod) bool { return slices.ContainsFunc(a.nodes(), selectsNode(&pod)) }
	return hasNode(a.Pod) && !hasNode(inject.TemplateAfterRestart(template))
}

// restartSuffices reports whether the violation of a DaemonSet or its Pod ends when the template is injected again.
func (a *adviser) restartSuffices(reason verdict.Reason) bool {
	template := a.templateToRestart()
	if template == nil {
		return false
	}

	before := decide.Pod(template)
	after := decide.Pod(template.WithPod(inject.TemplateAfterRestart(template), nil))
	if len(before.Finding.Violations) == 0 || untaintedReservation(a.Description) != nil {
		return false // the cause is the Pod's node, and not its template
	}

	// In warn mode, a restart ends the denials on reserved nodes, and may leave a violation that only warns.
	leavesOtherWarning := after.Admits() && reason == verdict.ClassReserved && after.Finding.Reason != reason
	return len(after.Finding.Violations) == 0 || leavesOtherWarning
}

// daemonSet returns the DaemonSet of the Pod or template. It returns nil if there is none, or if it was not read.
func (a *adviser) daemonSet() *lineage.Object {
	for _, chain := range a.Owners.Workloads {
		if a.isDaemonSet() && chain.Owners[0].GroupKind == decoded.DaemonSetKind {
			return chain.Owners[0]
		}
	}
	return nil
}
