package conformance_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Each family generates only one kind of field, so that one filter cannot mask another. The mixed
// family generates all of them.
const (
	nodeAffinity = "node affinity"
	taints       = "taints"
	resources    = "resources"
	ports        = "ports"
	spread       = "spread"
	affinity     = "affinity"
	storage      = "volumes"
	devices      = "devices"
	mixed        = "mixed"
)

func families() []string {
	return []string{nodeAffinity, taints, resources, ports, spread, affinity, storage, devices, mixed}
}

// scene is a test case: a cluster, the Pod to place, and the Pods to place after it.
type scene struct {
	nodes      []*v1.Node
	pods       []*v1.Pod
	namespaces []*v1.Namespace
	pod        *v1.Pod
	storage    []metav1.Object
	then       []*v1.Pod
	devices    bool // whether the stored objects include devices

	// Fields that affect only scoring.
	sets          []*appsv1.StatefulSet
	replicas      []*appsv1.ReplicaSet
	replicators   []*v1.ReplicationController
	configuration []byte // scheduler configuration; nil for the default
}

// all returns all Pods, placed or not.
func (c *scene) all() []*v1.Pod { return slices.Concat(c.pods, []*v1.Pod{c.pod}, c.then) }

// generator generates random scenes of one family. The same seed produces the same scenes.
type generator struct {
	*rand.Rand
	family string
}

// in reports whether one of the families is being generated.
func (d *generator) in(families ...string) bool {
	if d.family == mixed {
		return true
	}
	for _, family := range families {
		if d.family == family {
			return true
		}
	}
	return false
}

// oneIn returns true with probability 1/n.
func (d *generator) oneIn(n int) bool { return d.IntN(n) == 0 }

// often returns true with probability 1/n in the mixed family, and 2/3 in the others.
func (d *generator) often(n int) bool {
	if d.family == mixed {
		return d.oneIn(n)
	}
	return !d.oneIn(3)
}

func pick[T any](d *generator, values ...T) T { return values[d.IntN(len(values))] }

func (d *generator) scene() *scene {
	c := &scene{}
	for i := range 1 + d.IntN(7) {
		c.nodes = append(c.nodes, d.node("node"+strconv.Itoa(i)))
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		if !d.oneIn(5) {
			c.namespaces = append(c.namespaces, d.namespace(name))
		}
	}
	for i := range d.IntN(14) {
		p := d.pod("p" + strconv.Itoa(i))
		p.Spec.NodeName = pick(d, c.nodes...).Name
		if d.oneIn(6) {
			p.DeletionTimestamp = &metav1.Time{Time: time.Unix(1, 0)}
		}
		d.mutateRunningPod(p)
		c.pods = append(c.pods, p)
	}
	c.pod = d.pod("new")
	if d.family == storage || d.family == devices {
		for i := range d.IntN(4) {
			c.then = append(c.then, d.pod("then"+strconv.Itoa(i)))
		}
	}
	switch d.family {
	case storage:
		d.volumes(c)
	case devices:
		d.devices(c)
	}
	return c
}

// mutateRunningPod applies changes that can happen to a running Pod: new labels or a resize in
// progress.
func (d *generator) mutateRunningPod(p *v1.Pod) {
	if d.oneIn(5) {
		p.Labels["rev"] = pick(d, "a", "b", "c", "")
	}
	if d.in(resources) && d.oneIn(4) {
		more := v1.ResourceList{v1.ResourceCPU: resource.MustParse(pick(d, "1", "3")), v1.ResourceMemory: resource.MustParse("1Gi")}
		for i := range p.Spec.Containers {
			p.Status.ContainerStatuses = append(p.Status.ContainerStatuses, v1.ContainerStatus{Name: p.Spec.Containers[i].Name,
				AllocatedResources: more, Resources: &v1.ResourceRequirements{Requests: more}})
		}
		if d.oneIn(3) {
			p.Status.Conditions = []v1.PodCondition{{Type: v1.PodResizePending, Status: v1.ConditionTrue, Reason: v1.PodReasonInfeasible}}
		}
	}
}

func (d *generator) namespace(name string) *v1.Namespace {
	ns := &v1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{}}}
	if !d.oneIn(4) {
		ns.Labels["team"] = pick(d, "x", "y")
	}
	return ns
}

func (d *generator) node(name string) *v1.Node {
	n := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{}}}
	label := func(key string, often int, values ...string) {
		if !d.oneIn(often) {
			n.Labels[key] = pick(d, values...)
		}
	}
	label(v1.LabelHostname, 6, name)
	label(v1.LabelTopologyZone, 6, "x", "y", "z")
	label("rack", 4, "0", "1")
	label("num", 2, "1", "2", "3")
	n.Status.Allocatable = d.allocatable()
	for d.in(taints, spread) && d.oneIn(4) {
		n.Spec.Taints = append(n.Spec.Taints, v1.Taint{Key: pick(d, "t", "u"), Value: pick(d, "", "1"),
			Effect: pick(d, v1.TaintEffectNoSchedule, v1.TaintEffectNoExecute, v1.TaintEffectPreferNoSchedule)})
	}
	n.Spec.Unschedulable = d.in(taints, spread) && d.oneIn(8)
	if n.Spec.Unschedulable && d.oneIn(2) { // as the node lifecycle controller taints it
		n.Spec.Taints = append(n.Spec.Taints, v1.Taint{Key: v1.TaintNodeUnschedulable, Effect: v1.TaintEffectNoSchedule})
	}
	return n
}

func (d *generator) allocatable() v1.ResourceList {
	if !d.in(resources) {
		return v1.ResourceList{v1.ResourcePods: resource.MustParse("110")}
	}
	list := v1.ResourceList{
		v1.ResourceCPU:    resource.MustParse(pick(d, "2", "4", "8")),
		v1.ResourceMemory: resource.MustParse(pick(d, "4Gi", "8Gi")),
		v1.ResourcePods:   resource.MustParse(pick(d, "3", "110")),
	}
	if d.oneIn(3) {
		list["example.com/gpu"] = resource.MustParse("2")
	}
	if d.oneIn(2) {
		list[v1.ResourceEphemeralStorage] = resource.MustParse("2Gi")
		list["hugepages-2Mi"] = resource.MustParse("8Mi")
	}
	return list
}
