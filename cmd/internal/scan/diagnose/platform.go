package diagnose

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
)

// KeepsPlatform reports whether another class would keep a workload on the architecture and the operating system that it
// has now. The scheduler does not know what an image needs, so a successful simulation does not show that.
func (d *Diagnosis) KeepsPlatform(it *admit.Item, class *affinityclass.Class) bool {
	pod := nextpod.WithoutInjection(podrequest.Pod(it.Current().Request, it.FullSpec))
	selected := map[string]string{}
	for key, value := range pod.Spec.NodeSelector {
		selected[affinityclass.StableLabel(key)] = value
	}

	// Leave out the Pod's node constraints, which its author may have to replace with those of the class.
	pod.Spec.NodeSelector, pod.Spec.Affinity = nil, nil
	injection, _ := affinityclass.Inject(pod, class) // without constraints, nothing conflicts
	injection.Apply(pod)
	suits := suitsPod(d, pod)

	for _, key := range []string{corev1.LabelArchStable, corev1.LabelOSStable} {
		offered := sets.New[string]()
		for value, nodes := range d.nodesByLabel(key) {
			if value != "" && slices.ContainsFunc(nodes, suits) {
				offered.Insert(value)
			}
		}

		selectsOwn := selected[key] != "" && offered.Has(selected[key])
		if !selectsOwn && len(offered) > 0 && !d.platformsOf(it, key).IsSuperset(offered) {
			return false
		}
	}
	return true
}

// nodesByLabel groups the nodes by the value of a label.
func (d *Diagnosis) nodesByLabel(key string) map[string][]*corev1.Node {
	if d.byLabel[key] == nil {
		groups := map[string][]*corev1.Node{}
		for _, node := range d.Cluster.Nodes() {
			groups[node.Labels[key]] = append(groups[node.Labels[key]], node)
		}
		d.byLabel[key] = groups
	}
	return d.byLabel[key]
}

// platformsOf returns the values of a label on the nodes where a workload runs. If no Pod runs, it returns the most
// common value in its class, or else in the cluster.
func (d *Diagnosis) platformsOf(it *admit.Item, key string) sets.Set[string] {
	values := sets.New[string]()
	for _, pod := range it.Workload.Items {
		if node := d.Cluster.NodeBeforeChange(pod.Node); node != nil {
			values.Insert(node.Labels[key])
		}
	}
	if len(values) > 0 {
		return values
	}

	limit := d.LimitOf(it)
	selectsLabel := strings.Contains(limit.Selector(), key)
	countsAll := d.Cluster.LacksNodes(limit) && !selectsLabel
	counts := map[string]int{}
	groups := d.nodesByLabel(key)
	for value, nodes := range groups {
		for _, node := range nodes {
			if countsAll || limit.Has(node) {
				counts[value]++
			}
			if len(groups) == 1 && counts[value] > 0 { // there is nothing to compare
				break
			}
		}
	}
	if len(counts) == 0 {
		return nil
	}
	return sets.New(slices.MaxFunc(slices.Sorted(maps.Keys(counts)), func(a, b string) int { return counts[a] - counts[b] }))
}
