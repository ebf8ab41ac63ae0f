package differential_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"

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

var recommendedSettings = clusterSettings{governsAll: true, reservesNodes: true}

// settingsChange holds the settings before and after the change of a scenario. They may be equal.
type settingsChange struct {
	before, after clusterSettings
	// leavesPodsUnchanged is set if the change only enforces a reservation for which the namespace has the grant.
	leavesPodsUnchanged bool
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

// clusterWideScenario returns a namespace without our labels, whose workloads ask for different nodes, and a
// change to the classes or to the chart's values. A typical scenario ends on the recommended values. Its change of a
// grant is a revocation, and it has a default class when platformNamespaces.all is turned on.
func (g generator) clusterWideScenario(t *testing.T, name string, kind clusterWideKind, typical bool) *scenario {
	b := &scenarioBuilder{generator: g, t: t, startsInClass: true, scenario: &scenario{
		name: name, dropsBroken: true, namespaces: []string{name}, settings: &settingsChange{before: recommendedSettings, after: recommendedSettings},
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
	}

	b.changeText = toYAML(t, b.change)
	return b.scenario
}

// addClusterWideChange adds the classes of the pools a and b as they are before the change, and the change.
func (b *scenarioBuilder) addClusterWideChange(kind clusterWideKind, typical bool, classA, classB *v1alpha1.AffinityClass) {
	// A grant is the list of namespaces that may use the pool a. Without one, the pool is not reserved.
	grants := [][]string{{b.name}, {"another-team"}, nil}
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
		granted := pick(b.generator, b.name, "another-team", "another-team")
		b.settings.leavesPodsUnchanged = granted == b.name
		b.add(withGrant(classA, []string{granted}), withDefault(classB, b.oneIn(2)))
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

// choosePlacement gives a workload of a cluster-wide scenario one of the ways to ask for nodes, or none.
func (b *scenarioBuilder) choosePlacement(meta *metav1.ObjectMeta, spec *corev1.PodSpec) {
	poolToleration := []corev1.Toleration{{Key: poolKey, Operator: corev1.TolerationOpExists}}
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

// installSettings restarts the server with the recommended values, less the settings that are not wanted, and waits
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
	objects.Must(c.t, c.platform.Upgrade(c.t.Context(), platform.Options{ValuesFiles: []string{platform.ClusterProfile}, Values: values}))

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
