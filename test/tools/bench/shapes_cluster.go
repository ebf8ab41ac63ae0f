package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file generates the nodes, classes and namespaces of a cluster with a given shape.

const (
	poolLabel      = "example.com/pool"
	rackLabel      = "example.com/rack"
	shapeZones     = 3
	racks          = 7
	diskDriver     = "disk.example.com"
	diskClass      = "zonal"
	minNodes       = 80 // gives each pool of every shape a node
	agentNamespace = "agents"
	rootTenant     = "tenant-root"

	// defaultSettings is what the server publishes with the chart's default values.
	defaultSettings = `{"namespace":"affinity-system","name":"affinity-webhook","tenantSource":"tenants",
"platform":{"mode":"deny","inject":true,"allMode":"warn"},"reservedNodes":{"mode":"deny"},
"excludedNamespaces":["affinity-system","kube-system"],"unsatisfiableRequire":"Deny"}`
)

// priorities has the values of the PriorityClasses, which priorityName names.
var priorities = []int32{10, 100, 1000}

func priorityName(value int32) string { return fmt.Sprint("priority-", value) }

// shapedCluster is a generated cluster. The same shape, size and seed give the same objects, except for the times in the
// status of a Pod.
type shapedCluster struct {
	shape
	rng       *rand.Rand
	objects   []client.Object
	nodes     []*shapedNode
	classList []*shapedClass // by number; the first ones are those of the pools
	pods      int

	// sample is the largest running workload of the first class. The commands ask about it.
	sample         client.Object
	sampleReplicas int
}

type shapedNode struct {
	*corev1.Node
	pool     int
	freeCPU  int64 // millicores
	freePods int64
}

type shapedClass struct {
	object   *v1alpha1.AffinityClass
	compiled *affinityclass.Class
	zones    [][]*shapedNode // its nodes; no zone is empty
}

func newShapedCluster(s shape, nodes int, seed uint64) (*shapedCluster, error) {
	if nodes < minNodes {
		return nil, fmt.Errorf("a shape needs at least %d nodes, not %d", minNodes, nodes)
	}
	c := &shapedCluster{shape: s, rng: rand.New(rand.NewPCG(seed, seed)), sampleReplicas: -1}

	c.addSettings()
	for n := range nodes {
		c.addNode(n)
	}
	for n := range s.classes {
		if err := c.addClass(n); err != nil {
			return nil, err
		}
	}
	for n := range s.daemonSets {
		c.addDaemonSet(n)
	}

	// A shape without Pods gets a namespace for each node.
	isIdle := slices.Max(s.replicas) == 0
	for n := 0; c.wantsPods() && (!isIdle || n < nodes); n++ {
		if err := c.addNamespace(n); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *shapedCluster) wantsPods() bool { return c.pods < podsPerNode*len(c.nodes) }

func (c *shapedCluster) draw(share float64) bool { return c.rng.Float64() < share }

// add stores an object, and sets the fields that the API server would.
func (c *shapedCluster) add(object client.Object) {
	if kinds, _, err := scheme.Scheme.ObjectKinds(object); err == nil { // a custom resource sets its own kind
		object.GetObjectKind().SetGroupVersionKind(kinds[0])
	}
	object.SetUID(types.UID(fmt.Sprintf("00000000-0000-4000-8000-%012x", len(c.objects))))
	object.SetCreationTimestamp(metav1.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC))
	object.SetGeneration(1)
	c.objects = append(c.objects, object)
}

func named(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

func (c *shapedCluster) addSettings() {
	for _, name := range []string{metav1.NamespaceDefault, metav1.NamespacePublic, agentNamespace} {
		c.add(&corev1.Namespace{ObjectMeta: named("", name)})
	}
	if c.tenants {
		c.add(&corev1.Namespace{ObjectMeta: named("", rootTenant)})
	}
	c.add(&corev1.ConfigMap{ObjectMeta: named(metav1.NamespacePublic, "affinity-webhook-settings"), Data: map[string]string{"settings.json": defaultSettings}})
	for _, value := range priorities {
		c.add(&schedulingv1.PriorityClass{ObjectMeta: named("", priorityName(value)), Value: value})
	}
	c.add(&storagev1.CSIDriver{ObjectMeta: named("", diskDriver)})
	c.add(&storagev1.StorageClass{ObjectMeta: named("", diskClass), Provisioner: diskDriver, VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer)})
}

func poolName(pool int) string { return fmt.Sprint("pool-", pool) }

func (c *shapedCluster) isReserved(pool int) bool { return pool >= c.pools-c.reservedPools }

// addNode puts every second node into the first pool, and deals the others to the remaining pools. The nodes of a pool
// take turns in the zones.
func (c *shapedCluster) addNode(n int) {
	pool, inPool := 0, n/2
	if n%2 == 1 {
		pool, inPool = 1+n/2%(c.pools-1), n/2/(c.pools-1)
	}

	node := scaleNode(n)
	node.Labels[poolLabel] = poolName(pool)
	node.Labels[rackLabel] = fmt.Sprint(inPool % racks)
	node.Labels[corev1.LabelTopologyZone] = zoneName((pool + inPool) % shapeZones)
	if c.isReserved(pool) {
		node.Spec.Taints = []corev1.Taint{{Key: poolLabel, Value: poolName(pool), Effect: corev1.TaintEffectNoSchedule}}
	}
	c.add(node)
	room := node.Status.Allocatable
	c.nodes = append(c.nodes, &shapedNode{Node: node, pool: pool, freeCPU: room.Cpu().MilliValue(), freePods: room.Pods().Value()})

	c.add(&storagev1.CSINode{ObjectMeta: named("", node.Name), Spec: storagev1.CSINodeSpec{Drivers: []storagev1.CSINodeDriver{{
		Name: diskDriver, NodeID: node.Name, TopologyKeys: []string{corev1.LabelTopologyZone}, Allocatable: &storagev1.VolumeNodeResources{Count: new(int32(64))},
	}}}})
}

func (c *shapedCluster) addClass(n int) error {
	name := fmt.Sprint("class-", n)
	object := objects.Class(name, map[string]string{poolLabel: poolName(n)})
	object.APIVersion, object.Kind = v1alpha1.GroupVersion.String(), "AffinityClass"
	switch {
	case n >= c.pools:
		object.Spec.NodeSelector[poolLabel] = poolName(0)
		object.Spec.NodeSelectorTerms = c.avoidRacks(1 + c.rng.IntN(3))
	case c.isReserved(n):
		object.Spec.Tolerations = []v1alpha1.Toleration{{Key: poolLabel, Value: poolName(n), Effect: corev1.TaintEffectNoSchedule}}
		object.Spec.Exclusive = &v1alpha1.Exclusive{
			Taints: []v1alpha1.ExclusiveTaint{{Key: poolLabel, Value: poolName(n), Effect: corev1.TaintEffectNoSchedule}}, Namespaces: []string{name + "-*"},
		}
	}
	c.add(object)

	compiled, err := affinityclass.Compile(object)
	if err != nil {
		return err
	}
	class := &shapedClass{object: object, compiled: compiled}
	for zone := range shapeZones {
		nodes := slices.DeleteFunc(slices.Clone(c.nodes), func(n *shapedNode) bool {
			return n.Labels[corev1.LabelTopologyZone] != zoneName(zone) || !compiled.Has(n.Node)
		})
		if len(nodes) > 0 {
			class.zones = append(class.zones, nodes)
		}
	}
	c.classList = append(c.classList, class)
	return nil
}

// avoidRacks returns terms that exclude some random racks.
func (c *shapedCluster) avoidRacks(count int) []v1alpha1.NodeSelectorTerm {
	avoid := v1alpha1.NodeSelectorRequirement{Key: rackLabel, Operator: corev1.NodeSelectorOpNotIn}
	for _, rack := range c.rng.Perm(racks)[:count] {
		avoid.Values = append(avoid.Values, fmt.Sprint(rack))
	}
	return []v1alpha1.NodeSelectorTerm{{MatchExpressions: []v1alpha1.NodeSelectorRequirement{avoid}}}
}

// drawClass returns a class of the pool of a random node, so that the pools fill evenly.
func (c *shapedCluster) drawClass() *shapedClass {
	pool := c.nodes[c.rng.IntN(len(c.nodes))].pool
	if pool == 0 && c.draw(0.5) {
		return c.classList[c.pools+c.rng.IntN(c.classes-c.pools)]
	}
	return c.classList[pool]
}

// addNamespace adds a namespace with its workloads. A third of the namespaces are in warn mode, a third in deny mode, and
// a third also restrict their classes.
func (c *shapedCluster) addNamespace(n int) error {
	class := c.classList[0]
	if n > 0 {
		class = c.drawClass()
	}
	className := class.object.Name

	namespace := &corev1.Namespace{ObjectMeta: named("", fmt.Sprint(className, "-team-", n))}
	namespace.Annotations = map[string]string{policy.DefaultClassAnnotation: className}
	if n%3 > 0 || c.tenants {
		namespace.Labels = map[string]string{policy.EnforceLabel: string(policy.Deny), policy.InjectLabel: "true"}
	}
	if n%3 == 1 {
		namespace.Annotations[policy.AllowedClassesAnnotation] = className
	}
	if c.tenants {
		namespace.Name = fmt.Sprint("tenant-t", n)
		c.add(&unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "apps.cozystack.io/v1alpha1", "kind": "Tenant", "metadata": map[string]any{"namespace": rootTenant, "name": fmt.Sprint("t", n)},
			"spec": map[string]any{"allowedAffinityClasses": []any{className}, "defaultAffinityClass": className},
		}})
	}
	c.add(namespace)

	var previous *shapedWorkload
	for i := 0; i < c.workloadsPerNamespace && c.wantsPods(); i++ {
		w := c.newWorkload(namespace.Name, i, class, previous)
		if err := c.addWorkload(w); err != nil {
			return err
		}
		previous = w
	}
	return nil
}
