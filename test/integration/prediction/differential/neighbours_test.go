package differential_test

import (
	"fmt"
	"slices"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file finds the harm that a printed command does to a workload that it is not about. Such harm shows only
// at the next restart of that workload.

const harmStranded = "a neighbour cannot restart"

func neighbourNamespace(scenario string) string { return scenario + "-other" }

// addNeighbourDatabase adds a StatefulSet of another namespace, with a local disk on one node of each pool. It
// requests no resources and tolerates the taints that the scenario has or adds, so only a printed command can
// keep it from restarting.
func (b *scenarioBuilder) addNeighbourDatabase() {
	meta := metav1.ObjectMeta{Namespace: neighbourNamespace(b.name), Name: "database"}
	podLabels := map[string]string{"role": "database"}
	spec := b.podSpec()
	spec.Containers[0].Resources.Requests = cpu("0")
	spec.Tolerations = []corev1.Toleration{{Key: maintenanceKey, Operator: corev1.TolerationOpExists}}

	var pools []string
	for _, node := range b.nodeSpecs {
		if slices.Contains(pools, node.Labels[poolKey]) {
			continue
		}
		b.addLocalDisk(meta.Namespace, fmt.Sprint("data-database-", len(pools)), node.Name)
		pools = append(pools, node.Labels[poolKey])

		for _, taint := range node.Taints {
			spec.Tolerations = append(spec.Tolerations, corev1.Toleration{Key: taint.Key, Value: taint.Value, Effect: taint.Effect})
		}
	}

	database := b.toUnstructured(&appsv1.StatefulSet{ObjectMeta: meta, Spec: appsv1.StatefulSetSpec{
		Replicas:             new(int32(len(pools))),
		Selector:             &metav1.LabelSelector{MatchLabels: podLabels},
		Template:             corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: podLabels}, Spec: spec},
		PodManagementPolicy:  appsv1.ParallelPodManagement,
		VolumeClaimTemplates: []corev1.PersistentVolumeClaim{{ObjectMeta: metav1.ObjectMeta{Name: "data"}, Spec: claimSpec("")}},
	}})
	b.before = append(b.before, database)
	b.neighbours = append(b.neighbours, newRestarted(database))
}

// addLocalDisk adds a claim that is bound to a volume on one node.
func (b *scenarioBuilder) addLocalDisk(namespace, claim, node string) {
	name := namespace + "-" + claim
	wanted := claimSpec(name)
	nodes := &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{nodeTerm(corev1.LabelHostname, node)}}
	b.add(
		&corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PersistentVolumeSpec{
			Capacity: wanted.Resources.Requests, AccessModes: wanted.AccessModes, ClaimRef: &corev1.ObjectReference{Namespace: namespace, Name: claim},
			PersistentVolumeSource: corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
			NodeAffinity:           &corev1.VolumeNodeAffinity{Required: nodes},
		}},
		&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: claim}, Spec: wanted},
	)
}

// restartNeighbours restarts the neighbours of the scenarios in which a printed command has changed something,
// and returns those that fail. Once the test has restarted the workloads of a scenario, those that ran count as
// neighbours too. usableBefore holds the nodes that each workload could use before the commands.
func (c *cluster) restartNeighbours(advised []*scenario, usableBefore nodesByWorkload) (found []harm) {
	c.t.Helper()
	var neighbours []*restarted
	for _, s := range advised {
		if !slices.ContainsFunc(s.printed, printedCommand.changesCluster) {
			continue
		}
		neighbours = append(neighbours, s.neighbours...)
		if s.wasRestarted {
			neighbours = append(neighbours, s.workloads...)
		}
	}
	neighbours = slices.DeleteFunc(neighbours, func(w *restarted) bool { return w.idle || w.broken != "" })
	if len(neighbours) == 0 {
		return nil
	}

	c.recycleVolumes()
	for _, w := range neighbours {
		c.patch(w.object, fmt.Sprintf(restartPatch, time.Now().Format(time.RFC3339Nano)))
	}
	c.awaitRest(neighbours)

	usableNow := c.usableNodes(func(pod *corev1.Pod) bool { return pod.Status.Phase == corev1.PodPending })
	for _, w := range neighbours {
		name := objectName{w.object.GetNamespace(), w.object.GetName()}
		if lacksRoom(w.broken, usableBefore[name], usableNow[name]) {
			c.excuse(secondRestartLacksRoom, w.key()+": "+w.broken)
			continue
		}

		c.counts[restartedNeighbours]++
		if w.broken != "" {
			found = append(found, harm{name, harmStranded, w.broken})
		}
	}
	return found
}

type nodesByWorkload map[objectName]sets.Set[string]

// usableNodes returns the nodes that the selected Pods of each workload could use if those nodes were empty.
func (c *cluster) usableNodes(selected func(*corev1.Pod) bool) nodesByWorkload {
	c.t.Helper()
	var pods corev1.PodList
	var nodes corev1.NodeList
	objects.Must(c.t, c.api.List(c.t.Context(), &pods))
	objects.Must(c.t, c.api.List(c.t.Context(), &nodes))

	usable := nodesByWorkload{}
	for i := range pods.Items {
		if pod := &pods.Items[i]; selected(pod) {
			name := workloadOf(pod)
			usable[name] = matchingNodes(pod, nodes.Items).Union(usable[name])
		}
	}
	return usable
}

// matchingNodes returns the nodes that a Pod selects and tolerates. A cordon also has a taint.
func matchingNodes(pod *corev1.Pod, nodes []corev1.Node) sets.Set[string] {
	required := nodeaffinity.GetRequiredNodeAffinity(pod)
	blocks := func(t *corev1.Taint) bool { return t.Effect != corev1.TaintEffectPreferNoSchedule }

	names := sets.New[string]()
	for i := range nodes {
		node := &nodes[i]
		isSelected, _ := required.Match(node) // the API server has validated the Pod
		_, isUntolerated := schedulinghelpers.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, pod.Spec.Tolerations, blocks, false)
		if isSelected && !isUntolerated {
			names.Insert(node.Name)
		}
	}
	return names
}

// recycleVolumes makes the released volumes available again, as a provisioner of local volumes would. Each restart
// of a Pod with an ephemeral volume releases one, so the test's own restarts would otherwise use them all up.
func (c *cluster) recycleVolumes() {
	c.t.Helper()
	var volumes corev1.PersistentVolumeList
	objects.Must(c.t, c.api.List(c.t.Context(), &volumes))

	for i := range volumes.Items {
		volume := &volumes.Items[i]
		if volume.Status.Phase != corev1.VolumeReleased {
			continue
		}

		objects.Must(c.t, c.api.Patch(c.t.Context(), volume, mergePatch(`{"spec":{"claimRef":null}}`)))
		harness.Holds(c.t, "volume "+volume.Name+" is recycled", func() bool {
			c.refresh(volume)
			return volume.Status.Phase != corev1.VolumeReleased
		})
	}
}

// recordSafeWorkloads notes the workloads that every answer so far calls safe.
func (s *scenario) recordSafeWorkloads() {
	for _, w := range s.workloads {
		w.wasSafe = true
		for _, a := range s.answers {
			if a.describe(w.key()) != "safe" {
				w.wasSafe = false
			}
		}
	}
}

// checkSafeWorkloads fails the test if a workload that was safe before the printed commands broke at its restart.
// Either a command did harm, or the first answers were wrong.
func (c *cluster) checkSafeWorkloads(s *scenario) {
	c.t.Helper()
	for _, w := range s.workloads {
		if !w.wasSafe || w.brokenBefore {
			continue
		}
		c.counts[restartedNeighbours]++
		if w.broken != "" {
			c.fault(s, "harm: "+harmStranded, fmt.Sprintf("%s: %s, after %v", w.key(), w.broken, s.repairs))
		}
	}
}
