package checks

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// This file finds the classes that tolerate a lasting NoExecute taint of their nodes only for a limited time. The
// scheduler ignores that limit, so each Pod starts, is evicted, and is replaced by one that is evicted too.

func checkTolerationsLast(in *Input, c *Class) []Finding {
	expiries := FindExpiries(c.Compiled, in.StartedNodes, in.NodePools)
	if len(expiries) == 0 {
		return nil
	}
	return []Finding{expiries[0].Finding(c.Object.Name)}
}

// Expiry is a taint that evicts the Pods of a class once their toleration has expired.
type Expiry struct {
	Taint   string // such as dedicated=queue:NoExecute
	Seconds int64
	source  string // what has the taint, such as "node a"
}

// Finding returns the warning about the class that has the Expiry.
func (e Expiry) Finding(class string) Finding {
	problem := fmt.Sprintf("tolerates the taint %s of %s for only %d seconds, so each of its Pods there is evicted after that time", e.Taint, e.source, e.Seconds)
	return NewClassFinding(class, Warning, ReasonTolerationExpires, problem,
		correct("if the taint is permanent, remove tolerationSeconds from that toleration of the class, and restart the Pods that have the limit"))
}

// FindExpiries returns one Expiry for each such taint of a class, the shortest first. The nodes must be without their
// startup taints.
func FindExpiries(class *affinityclass.Class, nodes []*corev1.Node, pools NodePools) (found []Expiry) {
	pod := &corev1.Pod{}
	injection, _ := affinityclass.Inject(pod, class) // an empty Pod has nothing that could conflict
	injection.Apply(pod)
	if !slices.ContainsFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.TolerationSeconds != nil }) {
		return nil
	}

	add := func(source string, all ...corev1.Taint) {
		for _, taint := range all {
			isListed := slices.ContainsFunc(found, func(e Expiry) bool { return e.Taint == taint.ToString() })
			if seconds := secondsUntilEviction(pod, &taint); seconds != nil && !isListed {
				found = append(found, Expiry{Taint: taint.ToString(), Seconds: *seconds, source: source})
			}
		}
	}

	isLasting := func(t corev1.Taint) bool { return !taints.IsTransient(t.Key) }
	for _, node := range nodes {
		if class.Has(node) && !slices.ContainsFunc(taints.Blocking(class, node), isLasting) {
			add("node "+node.Name, node.Spec.Taints...)
		}
	}

	// A pool may be scaled to zero. Its NodePool or its reservation then shows the taints of its next node.
	suitable := pools(pod)
	for _, name := range slices.Sorted(maps.Keys(suitable)) {
		add("NodePool "+name, suitable[name]...)
	}
	for _, taint := range class.ExclusiveTaints() {
		next := corev1.Taint{Key: taint.Key, Value: taint.Value, Effect: taint.Effect}
		if at := slices.IndexFunc(pod.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Key == taint.Key }); at >= 0 {
			next.Value = cmp.Or(next.Value, pod.Spec.Tolerations[at].Value) // a reserved taint without a value stands for any
		}
		add("its reserved nodes", next)
	}

	slices.SortStableFunc(found, func(a, b Expiry) int { return cmp.Compare(a.Seconds, b.Seconds) })
	return found
}

// secondsUntilEviction returns how long a Pod tolerates a lasting NoExecute taint. It returns nil for any other taint,
// and if the Pod tolerates it forever or not at all.
func secondsUntilEviction(pod *corev1.Pod, taint *corev1.Taint) *int64 {
	if taint.Effect != corev1.TaintEffectNoExecute || taints.IsTransient(taint.Key) {
		return nil
	}
	for _, toleration := range pod.Spec.Tolerations { // the eviction controller uses the first that matches
		if taints.IsTolerated(taint, toleration) {
			return toleration.TolerationSeconds
		}
	}
	return nil
}
