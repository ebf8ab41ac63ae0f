package admit

import (
	"context"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ClassesMissedAsOrdinary returns the exclusive classes whose nodes a stored DaemonSet misses only because it has the
// NodeAgentAnnotation.
func ClassesMissedAsOrdinary(ctx context.Context, e *evaluate.Evaluator, t *inventory.Controller) (missed []string) {
	if t.Daemon == nil || !t.Daemon.Pod.Spec.Host || t.Daemon.Pod.MayBeNodeAgent() {
		return nil
	}
	agent := new(*t.Daemon)
	agent.Pod.Metadata.Annotations = maps.Clone(agent.Pod.Metadata.Annotations)
	delete(agent.Pod.Metadata.Annotations, affinityclass.NodeAgentAnnotation)

	asAgent, asOrdinary := daemonPodsAfterRestart(ctx, e, t, agent), daemonPodsAfterRestart(ctx, e, t, t.Daemon)
	policies := e.State.Policy()
	for _, class := range policies.Exclusive() {
		isMissed := func(node *corev1.Node) bool { return class.Has(node) && asAgent(node) && !asOrdinary(node) }
		if !policies.NamespacePolicy(t.Owner.Namespace).Grants(class.Name()) && slices.ContainsFunc(e.Nodes(), isMissed) {
			missed = append(missed, class.Name())
		}
	}
	return missed
}

// daemonPodsAfterRestart returns a function that reports whether a DaemonSet with this template would get a Pod on a node.
func daemonPodsAfterRestart(ctx context.Context, e *evaluate.Evaluator, t *inventory.Controller, template *review.Request) func(*corev1.Node) bool {
	restarted := restartedTemplate(ctx, e, t, template.Pod)
	selected := sets.New(constraints.DaemonNodes(ctx, restarted, e.Nodes())...)
	return func(node *corev1.Node) bool {
		return selected.Has(node) && reviewDaemonPod(ctx, e, inventory.TemplateSubject(t, template), restarted, node.Name).Verdict.Admits()
	}
}
