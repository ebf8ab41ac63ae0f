package diagnose

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/nodeset"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
)

// This file finds the faults that only a whole workload shows.

// Spread is a topology spread that running Pods exceed.
type Spread struct {
	Key           string
	Skew, MaxSkew int
}

// checkSpread reports a workload whose Pods run inside their class, but predate its topology spread and
// exceed its maxSkew. Pods with volumes are left out, because a restart would not move them.
func checkSpread(d *Diagnosis, w *admit.Workload) {
	// Collect the running Pods. One that is outside its class, has volumes or cannot be replaced ends the check.
	var pods []*admit.Item
	for _, it := range w.Items {
		if it.Outside || len(it.Claims) > 0 || d.Restarts.Of(it).Outcome == restart.Pending {
			return
		}
		if it.Node != "" {
			pods = append(pods, it)
		}
	}
	if len(pods) < 2 || !pods[0].Governed {
		return
	}

	// The first Pod stands for all. The verdict on its replacement has the spread that a new Pod would get.
	injection := pods[0].Review.Next.Facts.Injection
	if injection == nil {
		return
	}

	limit := d.LimitOf(pods[0])
	for _, wanted := range injection.TopologySpread {
		key := wanted.TopologyKey
		hasKey := func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == key }
		lacksSpread := func(it *admit.Item) bool {
			return !slices.ContainsFunc(it.Request.Pod.Spec.TopologySpreadConstraints, hasKey)
		}
		if !limit.SpreadsOver(key) || !slices.ContainsFunc(pods, lacksSpread) {
			continue
		}

		spread := Spread{Key: key, Skew: skewOf(d, pods, key), MaxSkew: int(wanted.MaxSkew)}
		if spread.Skew > spread.MaxSkew {
			d.add(Fact{Kind: Skewed, Item: pods[0], Limit: limit, Spread: &spread})
			return
		}
	}
}

// skewOf returns the difference between the numbers of Pods in the fullest and the emptiest domain that
// their replacements could use.
func skewOf(d *Diagnosis, pods []*admit.Item, key string) int {
	counts := map[string]int{}
	next := d.NextPod(admit.Replica{Of: pods[0]}, admit.WithPolicy)
	required := nodeaffinity.GetRequiredNodeAffinity(next)
	for _, node := range d.Cluster.Nodes() {
		// Start each usable domain at zero, so that a domain without Pods counts as the emptiest.
		if domain, labelled := node.Labels[key]; labelled && constraints.NodeAccepts(node, next.Spec.Tolerations, required) {
			counts[domain] = 0
		}
	}

	for _, it := range pods {
		if node := d.Cluster.Node(it.Node); node != nil {
			counts[node.Labels[key]]++
		}
	}

	if len(counts) == 0 {
		return 0
	}
	all := slices.Collect(maps.Values(counts))
	return slices.Max(all) - slices.Min(all)
}

// checkRecovery reports a node agent or cert-manager in a namespace that is in deny mode, or is being adopted.
// The API server creates no Pod there while the webhook server is down. An exemption does not change that, because
// the webhook server evaluates exemptions.
func checkRecovery(d *Diagnosis, w *admit.Workload) {
	if d.Cluster.Settings(w.Object.Namespace).Mode != policy.Deny && !d.Cluster.Adoption {
		return
	}

	isNodeAgent := func(it *admit.Item) bool { return it.Governed && podrequest.IsNodeAgent(it.Request) }
	// This label matches only cert-manager's controller. Its webhook and its CA injector run in the same namespace.
	isCertManager := func(it *admit.Item) bool {
		return it.Request.Pod.Metadata.Labels["app.kubernetes.io/name"] == "cert-manager"
	}
	switch {
	case slices.ContainsFunc(w.Items, isNodeAgent):
		d.add(Fact{Kind: NodeAgentInDeny, Item: w.Items[0]})
	case slices.ContainsFunc(w.Items, isCertManager):
		d.add(Fact{Kind: CertManagerInDeny, Item: w.Items[0]})
	}
}

// checkInjectedTemplate reports a DaemonSet whose template was injected with an earlier version of its classes. Its
// controller chooses the nodes by that version until the DaemonSet is written again.
func checkInjectedTemplate(d *Diagnosis, w *admit.Workload) {
	c := d.Cluster
	template := w.Template()
	if template == nil || w.Kind != inventory.DaemonSet || c.IsUnsaved(w.Object) {
		return
	}

	restartUpdatesIt := c.Settings(w.Object.Namespace).Inject && c.IsGoverned(w.Object.Namespace)
	hasOwnFinding := template.Review.Verdict.Wrong()
	limit := d.LimitOf(template)
	if restartUpdatesIt && !hasOwnFinding && hasOutdatedInjection(&template.Request.Pod, limit.Classes) {
		d.add(Fact{Kind: TemplateOutdated, Item: template, Limit: limit})
	}
}

// hasOutdatedInjection reports whether injecting the recorded classes again would add something else.
func hasOutdatedInjection(template *decoded.Pod, classes []*affinityclass.Class) bool {
	past := affinityclass.RecordedInjection(template.Metadata.Annotations)
	if past == nil || len(classes) == 0 {
		return false
	}

	// A class that is missing from the record was never injected, which is not the same as an outdated injection.
	isNew := func(class *affinityclass.Class) bool { return past.Sources[class.Name()] == "" }
	if slices.ContainsFunc(classes, isNew) {
		return false
	}

	// Undo the recorded injection in a copy, inject the current classes, and compare the result in both directions.
	stored := decoded.Core(template)
	next := decoded.Core(template)
	past.Revert(next)
	added, err := affinityclass.Inject(next, classes...)
	if err != nil {
		return false // there is no new injection to compare with
	}
	inject.ForTemplate(added).Apply(next)
	isEquivalent := allowsAtLeast(&stored.Spec, &next.Spec) && allowsAtLeast(&next.Spec, &stored.Spec)
	return !isEquivalent
}

// allowsAtLeast reports whether a has all tolerations of b, and is not known to exclude a node that b selects.
func allowsAtLeast(a, b *corev1.PodSpec) bool {
	for _, wanted := range b.Tolerations {
		isWanted := func(t corev1.Toleration) bool { return t.Key == wanted.Key && equality.Semantic.DeepEqual(t, wanted) }
		if !slices.ContainsFunc(a.Tolerations, isWanted) {
			return false
		}
	}
	_, excludes := nodeset.Subset(selectedNodes(b), selectedNodes(a)).(nodeset.Outside)
	return !excludes
}

func selectedNodes(spec *corev1.PodSpec) nodeset.Set {
	pod := &decoded.Pod{Spec: decoded.Spec{Constraints: affinityclass.ConstraintsOf(spec)}}
	return nodeset.Of(spec.NodeSelector, decoded.Required(pod))
}
