package diagnose

import (
	"maps"
	"reflect"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file finds the faults that only a whole workload shows. The Items of a workload are its Pod templates and its
// existing Pods. The limit of an Item is the set of nodes that the policy allows it.

// Spread is a topology spread that running Pods exceed.
type Spread struct {
	Key           string
	Skew, MaxSkew int
	Domain        string // SingleDomain: the one that has all Pods
	// RestartHelps is true for SingleDomain if the replacements of the Pods could use another domain now.
	RestartHelps bool
}

// checkSpread reports a workload whose Pods run inside their class, but predate its topology spread and
// exceed its maxSkew. Pods with volumes are left out, because a restart would not move them.
func checkSpread(d *Diagnosis, w *admit.Workload) {
	// Collect the running Pods. One that is outside its class, has volumes or cannot be replaced ends the check.
	var pods []*admit.Item
	for _, it := range w.Items {
		if it.Outside || len(it.Claims) > 0 || d.Restarts.Of(it).Phase == restart.Pending {
			return
		}
		if it.IsScheduled() {
			pods = append(pods, it)
		}
	}
	if len(pods) < 2 || !pods[0].Governed {
		return
	}

	sample := pods[0] // the Pods share a template, so any of them shows the spread that a new Pod would get
	injection := sample.NextInjection()
	if injection == nil {
		return
	}

	limit := d.LimitOf(sample)
	for _, wanted := range injection.TopologySpread {
		key := wanted.TopologyKey
		hasKey := func(c corev1.TopologySpreadConstraint) bool { return c.TopologyKey == key }
		lacksSpread := func(it *admit.Item) bool {
			return !slices.ContainsFunc(it.PlacementSpec().TopologySpreadConstraints, hasKey)
		}
		if !limit.SpreadsOver(key) || !slices.ContainsFunc(pods, lacksSpread) {
			continue
		}

		spread := Spread{Key: key, Skew: skewOf(d, pods, key), MaxSkew: int(wanted.MaxSkew)}
		if spread.Skew > spread.MaxSkew {
			d.add(Fact{Kind: Skewed, Item: sample, Limit: limit, Spread: &spread})
			return
		}
	}
}

// checkSingleDomain reports a workload whose class spreads it strictly, and whose replicas are all in one domain. The
// scheduler counts only the domains that have a usable node, so a scale-down can end a spread without violating it.
func checkSingleDomain(d *Diagnosis, w *admit.Workload) {
	first := slices.IndexFunc(w.Items, func(it *admit.Item) bool { return it.IsScheduled() && !it.IsOlder() })
	finishes := w.Kind.Group == inventory.CronJob.Group // the last Pods of a Job can be anywhere
	if first < 0 || finishes {
		return
	}
	it := w.Items[first]
	hasSpread := len(it.PlacementSpec().TopologySpreadConstraints) > 0
	followsPolicy := it.Governed && !it.Outside
	if !hasSpread || !followsPolicy || !d.ReachesScheduler(it) {
		return
	}

	limit := d.LimitOf(it)
	for _, constraint := range it.PlacementSpec().TopologySpreadConstraints {
		key := constraint.TopologyKey
		isSpreadOfClass := !limit.ByNamespace && limit.SpreadsOver(key)
		if constraint.WhenUnsatisfiable != corev1.DoNotSchedule || !isSpreadOfClass {
			continue
		}
		pods, domain := podsInSingleDomain(d, w, constraint)
		if len(pods) <= int(constraint.MaxSkew) {
			continue
		}

		next := d.NextPodOf(it)
		mayUseOthers := isSatisfiable(next.Spec.NodeSelector, intersectTerms(requiredTerms(next), outsideDomains(key, domain))...)
		if mayUseOthers {
			helps := len(it.Claims) == 0 && skewOf(d, pods, key) > 0 && d.Restarts.Of(it).Phase == restart.Running
			d.add(Fact{Kind: SingleDomain, Item: it, Limit: limit, Spread: &Spread{Key: key, Domain: domain, RestartHelps: helps}})
			return
		}
	}
}

// podsInSingleDomain returns the current Pods that have a constraint, if all running Pods of the workload
// are in one domain. Pods of another revision or role are spread separately.
func podsInSingleDomain(d *Diagnosis, w *admit.Workload, constraint corev1.TopologySpreadConstraint) (pods []*admit.Item, domain string) {
	isSame := func(c corev1.TopologySpreadConstraint) bool { return reflect.DeepEqual(c, constraint) }
	for _, it := range w.Items {
		node := d.Cluster.Node(it.Node)
		if node == nil {
			continue
		}

		own := node.Labels[constraint.TopologyKey]
		isSecondDomain := domain != "" && own != domain
		if own == "" || isSecondDomain {
			return nil, ""
		}
		domain = own
		if !it.IsOlder() && slices.ContainsFunc(it.PlacementSpec().TopologySpreadConstraints, isSame) {
			pods = append(pods, it)
		}
	}
	return pods, domain
}

// skewOf returns the difference between the numbers of Pods in the fullest and the emptiest domain that
// their replacements could use.
func skewOf(d *Diagnosis, pods []*admit.Item, key string) int {
	counts := map[string]int{}
	next := d.NextPodOf(pods[0])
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
		return it.PodLabels()["app.kubernetes.io/name"] == "cert-manager"
	}
	switch {
	case slices.ContainsFunc(w.Items, isNodeAgent):
		d.add(Fact{Kind: NodeAgentInDeny, Item: w.Representative()})
	case slices.ContainsFunc(w.Items, isCertManager):
		d.add(Fact{Kind: CertManagerInDeny, Item: w.Representative()})
	}
}

// checkInjectedTemplate reports a DaemonSet to which a restart would give other nodes, or that lacks the exclusion of
// reserved nodes that are yet to join.
func checkInjectedTemplate(d *Diagnosis, w *admit.Workload) {
	at := slices.IndexFunc(w.Items, func(it *admit.Item) bool {
		nodes := it.DaemonNodes
		return nodes != nil && (nodes.Gained+nodes.Lost > 0 || nodes.Reservations.AwaitsNodes)
	})
	if at >= 0 && !d.Cluster.IsUnsaved(w.Object) {
		d.add(Fact{Kind: TemplateOutdated, Item: w.Items[at], Limit: d.LimitOf(w.Items[at])})
	}
}
