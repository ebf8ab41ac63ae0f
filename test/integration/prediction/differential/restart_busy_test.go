package differential_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// This file tests impact as a gate on nearly full pools that several teams share. The scheduler's order decides
// which workload stops there, so the test compares the answer for the whole change.

// busyChange is a change to the busy cluster. Its class a is the default, and b has tainted nodes.
type busyChange struct {
	name string
	// class is the pool whose workloads restart afterwards.
	class      string
	keepsNodes bool // no workload gains or loses a node
	generate   func(b *scenarioBuilder, class *v1alpha1.AffinityClass)
}

var busyChanges = []busyChange{
	{name: "respell-selector", class: "a", keepsNodes: true, generate: selecting(rackKey, "a")},
	{name: "widen-class", class: "a", generate: selecting(poolKey, "a", "spare")},
	{name: "move-to-spare-pool", class: "b", generate: selecting(poolKey, "spare")},
	{name: "move-to-busy-pool", class: "b", generate: selecting(poolKey, "a")},
	{name: "misspell-selector", class: "b", generate: selecting(poolKey, "bb")},
	{name: "lose-zone", class: "a", generate: func(b *scenarioBuilder, class *v1alpha1.AffinityClass) {
		selecting(zoneKey, "z0", "z1")(b, class)
		class.Spec.NodeSelector = map[string]string{poolKey: "a"}
	}},
	{name: "lose-toleration", class: "b", generate: func(_ *scenarioBuilder, class *v1alpha1.AffinityClass) {
		class.Spec.Tolerations = nil
	}},
	{name: "taint-one-node", class: "a", generate: func(b *scenarioBuilder, _ *v1alpha1.AffinityClass) {
		b.command = "taint node a0 " + maintenanceKey + "=true:NoSchedule"
	}},
}

// selecting returns an edit that replaces the selector of a class.
func selecting(key string, values ...string) func(*scenarioBuilder, *v1alpha1.AffinityClass) {
	return func(_ *scenarioBuilder, class *v1alpha1.AffinityClass) {
		requirement := v1alpha1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}
		class.Spec.NodeSelector = nil
		class.Spec.NodeSelectorTerms = []v1alpha1.NodeSelectorTerm{{MatchExpressions: []v1alpha1.NodeSelectorRequirement{requirement}}}
	}
}

func TestRestarts_BusyCluster(t *testing.T) {
	t.Parallel()
	seed := draws.Seed(t)
	results := make([]map[string]int, draws.Size(1, 5)*len(busyChanges))
	t.Cleanup(func() {
		counts := sumCounts(t, results)
		checkExcuses(t, counts)
		for _, message := range gateFaults(counts) {
			t.Error(message)
		}
	})

	for i := range results {
		change := busyChanges[i%len(busyChanges)]
		t.Run(change.name, func(t *testing.T) {
			t.Parallel()
			g := generator{rand.New(rand.NewPCG(seed, uint64(i)))}
			c := startCluster(t, false)
			results[i] = c.counts
			c.runBusyChange(g.busyScenario(t, change), change)
		})
	}
}

// runBusyChange asks impact, makes the change, and restarts the workloads of the changed class at once.
func (c *cluster) runBusyChange(s *scenario, change busyChange) {
	all := []*scenario{s}
	c.setUp(all)
	c.predictScenario(s)
	c.recordTemplates(all)
	usableBefore := c.usableNodes(func(pod *corev1.Pod) bool { return pod.Spec.NodeName != "" })
	preemptedBefore := len(c.preemptions())

	c.makeChanges(all)
	c.clearServerCaches()
	inOtherClass := func(w *restarted) bool { return w.object.GetLabels()[poolKey] != change.class }
	c.restartWorkloads([]*scenario{{workloads: slices.DeleteFunc(slices.Clone(s.workloads), inOtherClass)}})
	c.awaitRest(s.workloads) // a victim of preemption may be in the other class
	c.counts["preempted Pods"] += len(c.preemptions()) - preemptedBefore

	c.markRepacked(s, nil, usableBefore) // keepsNodes reports whether the change moves a workload
	var stopped []string
	for _, w := range s.workloads {
		c.counts[allAnswers]++
		switch {
		case w.broken == "":
		case change.keepsNodes && w.wasRepacked:
			c.excuse(repackedClass, w.key()+": "+w.broken)
		default:
			stopped = append(stopped, w.key())
		}
	}
	c.scoreGate(s, stopped)
}

// busyScenario returns four teams that share the pools a and b, an empty pool of the size of b, and a change.
func (g generator) busyScenario(t *testing.T, change busyChange) *scenario {
	b := &scenarioBuilder{generator: g, t: t, scenario: &scenario{
		name: change.name, dropsBroken: true, apply: serverSideApply,
		namespaces: []string{"shop", "search", "media", "tools"},
		settings:   &settingsChange{before: defaultSettings, after: defaultSettings},
	}}
	for _, name := range b.namespaces {
		b.add(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
	}
	b.add(
		&schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: "high"}, Value: 1000},
		&schedulingv1.PriorityClass{ObjectMeta: metav1.ObjectMeta{Name: "low"}, Value: -5},
	)

	b.addBusyPool("spare", 3)
	b.fillPool("a", b.addBusyPool("a", 9))
	b.fillPool("b", b.addBusyPool("b", 3))

	for _, pool := range []string{"a", "b"} {
		class := withDefault(b.newClass(pool, pool == "b"), pool == "a")
		b.add(class)
		if pool == change.class {
			change.generate(b, class)
			b.change = append(b.change, b.toUnstructured(class))
		}
	}
	b.changeText = toYAML(t, b.change)
	return b.scenario
}

// addBusyPool adds nodes in three zones, and returns their millicores.
func (b *scenarioBuilder) addBusyPool(pool string, nodes int) int {
	const millicores = 4000
	for i := range nodes {
		name := fmt.Sprint(pool, i)
		node := controlplane.NodeSpec{
			Name: name, Capacity: cpu(fmt.Sprint(millicores, "m")),
			Labels: map[string]string{poolKey: pool, rackKey: pool, zoneKey: fmt.Sprint("z", i%3), corev1.LabelHostname: name},
		}
		if pool == "b" {
			node.Taints = taint(poolKey)
		}
		b.nodeSpecs = append(b.nodeSpecs, node)
	}
	return nodes * millicores
}

// fillPool adds workloads of all teams and priorities, until they request 75 to 85 percent of a pool's millicores.
func (b *scenarioBuilder) fillPool(pool string, millicores int) {
	const smallest = 250
	for left := millicores * (75 + b.IntN(11)) / 100; left >= smallest; {
		request, replicas := pick(b.generator, smallest, 500, 500, 750, 1000), 1+b.IntN(4)
		if request*replicas <= left {
			left -= request * replicas
			b.addBusyWorkload(pool, request, int32(replicas))
		}
	}
}

func (b *scenarioBuilder) addBusyWorkload(pool string, millicores int, replicas int32) {
	meta, selector, template := b.newWorkload()
	meta.Namespace = pick(b.generator, b.namespaces...)
	meta.Labels = map[string]string{poolKey: pool}
	meta.Annotations = nil
	if pool != "a" {
		meta.Annotations = map[string]string{policy.ClassAnnotation: b.name + "-" + pool}
	}

	spec := &template.Spec
	spec.NodeSelector, spec.Tolerations = nil, nil
	spec.Containers[0].Resources.Requests = cpu(fmt.Sprint(millicores, "m"))
	spec.PriorityClassName = pick(b.generator, "high", "", "", "low")
	if replicas == 2 && b.oneIn(2) {
		apart := []corev1.PodAffinityTerm{{TopologyKey: corev1.LabelHostname, LabelSelector: selector}}
		spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: apart}}
	}

	if b.oneIn(4) {
		b.add(&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{Replicas: &replicas, Selector: selector, Template: template}})
		return
	}
	b.add(&appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{Replicas: &replicas, Selector: selector, Template: template}})
}
