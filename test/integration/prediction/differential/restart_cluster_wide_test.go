package differential_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file generates the changes that reach namespaces without our labels. Such a scenario needs a control
// plane of its own.

// clusterWideKind says what changes in a cluster-wide scenario.
type clusterWideKind int

const (
	changeClusterDefault clusterWideKind = iota
	turnOnReservedNodes
	changeGrant
	turnOnPlatformAll
	clusterWideKinds // their number
)

// clusterSettings holds the two cluster-wide settings of the chart.
type clusterSettings struct {
	governsAll    bool // platformNamespaces.all, in warn mode and with injection
	reservesNodes bool // reservedNodes, in deny mode
}

var defaultSettings = clusterSettings{governsAll: true, reservesNodes: true}

// settingsChange holds the settings before and after the change of a scenario. They may be equal.
type settingsChange struct {
	before, after clusterSettings
}

// flags returns the flags with which affinityctl assumes the settings that are turned on.
func (c settingsChange) flags() (flags []string) {
	if c.after.governsAll && !c.before.governsAll {
		flags = append(flags, "--platform-all=warn", "--platform-inject")
	}
	if c.after.reservesNodes && !c.before.reservesNodes {
		flags = append(flags, "--reserved-nodes=deny")
	}
	return flags
}

func (s *scenario) changesSettings() bool {
	return s.settings != nil && s.settings.before != s.settings.after
}

// clusterWideWorkloads is the number of ordinary workloads in a cluster-wide scenario.
const clusterWideWorkloads = 11

// secondTeam is a namespace that shares the pools of a cluster-wide scenario. It may always use the reserved one.
const secondTeam = "another-team"

// clusterWideScenario returns a namespace without our labels, whose workloads ask for different nodes, a second team,
// and a change to the classes or to the chart's values. A typical scenario ends on the default values. Its namespace
// loses the reserved pool if there is one, and it has a default class when platformNamespaces.all is turned on.
func (g generator) clusterWideScenario(t *testing.T, name string, kind clusterWideKind, typical bool) *scenario {
	b := &scenarioBuilder{generator: g, t: t, startsInClass: true, scenario: &scenario{
		name: name, dropsBroken: true, namespaces: []string{name, secondTeam}, settings: &settingsChange{before: defaultSettings, after: defaultSettings},
	}}
	b.apply = pick(g, clientSideApply, serverSideApply)
	b.editor = pick(g, developer, operator)
	b.hasVolumes = g.oneIn(3)

	hasReservedPool := kind == turnOnReservedNodes || kind == changeGrant
	tainted := hasReservedPool || g.oneIn(3)
	b.addNodes(tainted)
	b.addClusterWideChange(kind, typical, b.newClass("a", tainted), b.newClass("b", tainted))

	b.add(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}})
	b.addNeighbours()
	b.addNeighbourDatabase()
	b.addDaemonSet()
	b.addDatabase(poolKey, pick(g, "general", "a", "b"))
	for range clusterWideWorkloads {
		b.addWorkload()
	}
	b.addNamespaceObjects()
	if typical {
		b.removeQuota()
		b.addStoppedWorkload(kind)
	}
	b.addSecondTeam()

	b.changeText = toYAML(t, b.change)
	return b.scenario
}

// addStoppedWorkload adds a workload that a typical change stops, unless the change only moves the cluster's default.
func (b *scenarioBuilder) addStoppedWorkload(kind clusterWideKind) {
	meta, selector, template := b.newHazard()
	meta.Annotations = nil
	template.Spec.NodeSelector = nil
	template.Spec.Tolerations = nil

	switch kind {
	case changeGrant:
		meta.Annotations = map[string]string{policy.ClassAnnotation: b.name + "-a"}
		b.addStatefulSet(meta, selector, template, nodeTerm(poolKey, "a"))
	case turnOnReservedNodes:
		template.Spec.NodeSelector = map[string]string{poolKey: "a"}
		template.Spec.Tolerations = poolToleration
		b.addStatefulSet(meta, selector, template, nodeTerm(poolKey, "a"))
	case turnOnPlatformAll:
		template.Spec.Affinity = nil // a Pod that prefers nodes itself does not require the default

		template.Spec.Containers[0].Resources.Requests = cpu("9") // more than a node of the default class has
		b.add(&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{Replicas: new(int32(1)), Selector: selector, Template: template}})
	}
}

// addSecondTeam adds a Deployment to the first node of each small pool. No change alters its nodes, but its rollout
// needs room for a second Pod there.
func (b *scenarioBuilder) addSecondTeam() {
	b.add(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: secondTeam}})
	for _, pool := range []string{"a", "b"} {
		meta := metav1.ObjectMeta{Namespace: secondTeam, Name: "ledger" + pool, Annotations: map[string]string{policy.ClassAnnotation: b.name + "-" + pool}}
		podLabels := map[string]string{workloadKey: meta.Name}
		spec := b.podSpec()
		spec.NodeSelector = map[string]string{poolKey: pool, corev1.LabelHostname: b.name + "-" + pool + "0"}
		spec.Tolerations = poolToleration
		spec.Containers[0].Resources.Requests = cpu("500m")

		b.add(&appsv1.Deployment{ObjectMeta: meta, Spec: appsv1.DeploymentSpec{
			Replicas: new(int32(1)),
			Selector: &metav1.LabelSelector{MatchLabels: podLabels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: podLabels}, Spec: spec},
		}})
	}
}

// addClusterWideChange adds the classes of the pools a and b as they are before the change, and the change.
func (b *scenarioBuilder) addClusterWideChange(kind clusterWideKind, typical bool, classA, classB *v1alpha1.AffinityClass) {
	// A grant is the list of namespaces that may use the pool a. Without one, the pool is not reserved.
	grants := [][]string{{b.name, secondTeam}, {secondTeam}, nil}
	if !typical {
		b.Shuffle(len(grants), func(i, j int) { grants[i], grants[j] = grants[j], grants[i] })
	}

	switch kind {
	case changeClusterDefault:
		b.add(withDefault(classA, !b.oneIn(3)), classB)
		b.change = append(b.change, b.toUnstructured(classA), b.toUnstructured(withDefault(classB, true)))
	case changeGrant:
		b.add(withGrant(classA, grants[0]), withDefault(classB, b.oneIn(2)))
		b.change = append(b.change, b.toUnstructured(withGrant(classA, grants[1])))
	case turnOnReservedNodes:
		b.settings.before.reservesNodes = false
		b.settings.before.governsAll = typical || b.oneIn(2)
		b.settings.after.governsAll = b.settings.before.governsAll
		granted := []string{secondTeam}
		if b.oneIn(3) && !typical {
			granted = append(granted, b.name)
		}
		b.add(withGrant(classA, granted), withDefault(classB, b.oneIn(2)))
	default:
		b.settings.before = clusterSettings{}
		b.settings.after.reservesNodes = typical || b.oneIn(2)
		b.add(withDefault(classA, !b.oneIn(4) || typical), classB)
	}
}

func withDefault(class *v1alpha1.AffinityClass, isDefault bool) *v1alpha1.AffinityClass {
	class = class.DeepCopy()
	if isDefault {
		class.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	}
	return class
}

func withGrant(class *v1alpha1.AffinityClass, namespaces []string) *v1alpha1.AffinityClass {
	class = class.DeepCopy()
	if namespaces != nil {
		class.Spec.Exclusive = &v1alpha1.Exclusive{
			Taints:     []v1alpha1.ExclusiveTaint{{Key: poolKey, Effect: corev1.TaintEffectNoSchedule}},
			Namespaces: namespaces,
		}
	}
	return class
}

var poolToleration = []corev1.Toleration{{Key: poolKey, Operator: corev1.TolerationOpExists}}

// choosePlacement gives a workload of a cluster-wide scenario one of the ways to ask for nodes, or none.
func (b *scenarioBuilder) choosePlacement(meta *metav1.ObjectMeta, spec *corev1.PodSpec) {
	spec.NodeSelector = nil // with the label of the scenario, every Pod would only prefer the default

	switch b.IntN(10) {
	case 0, 1:
		meta.Annotations = map[string]string{policy.ClassAnnotation: b.name + pick(b.generator, "-a", "-a", "-b")}
	case 2:
		spec.NodeSelector = map[string]string{poolKey: "general"}
	case 3:
		spec.NodeSelector = map[string]string{poolKey: pick(b.generator, "a", "a", "b")}
		spec.Tolerations = poolToleration
	case 4:
		spec.Tolerations = poolToleration
	case 5:
		spec.Tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
}

// installSettings restarts the server with the default values, less the settings that are not wanted, and waits
// until it has published them. The namespaces of the probe and of the neighbours are excluded.
func (c *cluster) installSettings(s *scenario, wanted clusterSettings) {
	c.t.Helper()
	values := []string{fmt.Sprintf("excludedNamespaces={%s,%s}", metav1.NamespaceDefault, neighbourNamespace(s.name))}
	if !wanted.governsAll {
		values = append(values, "platformNamespaces.all=false", "platformNamespaces.inject=false")
	}
	if !wanted.reservesNodes {
		values = append(values, "reservedNodes.mode=off")
	}
	objects.Must(c.t, c.platform.Upgrade(c.t.Context(), platform.Options{Values: values}))

	harness.Holds(c.t, "the server has published its settings", func() bool {
		stored := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespacePublic, Name: "affinity-webhook-settings"}}
		c.refresh(stored)

		var published struct {
			Platform           struct{ AllMode string }
			ReservedNodes      struct{ Mode string }
			ExcludedNamespaces []string
		}
		if json.Unmarshal([]byte(stored.Data["settings.json"]), &published) != nil {
			return false
		}
		got := clusterSettings{governsAll: published.Platform.AllMode != "", reservesNodes: published.ReservedNodes.Mode != ""}
		return got == wanted && slices.Contains(published.ExcludedNamespaces, metav1.NamespaceDefault)
	})
}
