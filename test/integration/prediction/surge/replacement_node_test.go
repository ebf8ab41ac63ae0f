package surge_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

func twins() int { return draws.Size(6, 200) }

// driver is a topology label of a storage driver.
const driver = "storage.example.com/node"

// The test adds a replacement for the drained node while all other nodes are cordoned. The new node
// must accept exactly the Pods that the audit predicted.
func TestReplacementNode_AcceptsPredictedPods(t *testing.T) {
	start := draws.Seed(t)
	d := &generator{Rand: rand.New(rand.NewPCG(start, 3))}
	specs := d.twinNodes()
	addNodes(t, specs...)
	agent := daemonSet()
	agent.Name = "twin-agent"
	agent.Spec.Template.Spec.NodeSelector["pool"] = "twin"
	create(t, agent)
	t.Cleanup(func() {
		if err := api.Delete(cleanupContext(t), agent); err != nil {
			t.Error(err)
		}
	})
	done, taken, refused := 0, 0, 0
	for done < twins() || refused == 0 && done < 10*twins() {
		all := d.singles(t)
		candidate := fullest(specs, all)
		q := readDrainRequest(t, candidate.Name, surge.DrainSized)
		addVolumes(t, q)
		report := audit(t, q)
		if len(report.Leaving) == 0 {
			deleteAndReset(t, all)
			continue
		}
		want, got := map[string]string{}, map[string]string{}
		for _, r := range report.New.Refused {
			got[r.Pod.Name] = "refused"
		}
		var names []string
		for _, spec := range specs {
			names = append(names, spec.Name)
		}
		cordon(t, names...)
		twin := candidate
		twin.Name = "twin-new"
		twin.Labels = map[string]string{driver: twin.Name}
		for key, value := range candidate.Labels {
			if key != driver {
				twin.Labels[key] = value
			}
		}
		recreateOnReplacement(t, report.Leaving, all, twin, want)
		if diff := gocmp.Diff(want, got); diff != "" {
			t.Errorf("%s, of %v (-scheduler +audit):\n%s", candidate.Name, report.Leaving, diff)
		}
		done, refused, taken = done+1, refused+len(want), taken+len(report.Leaving)-len(want)
		deleteAndReset(t, all)
		for _, spec := range specs {
			uncordon(t, spec.Name)
		}
	}
	t.Logf("%d clusters: %d Pods taken, %d refused", done, taken, refused)
	if taken == 0 || refused == 0 {
		t.Errorf("%d taken, %d refused: the generated cases do not cover every outcome", taken, refused)
	}
}

// fullest returns the node that runs most of the given Pods.
func fullest(specs []controlplane.NodeSpec, all []*corev1.Pod) controlplane.NodeSpec {
	on := map[string]int{}
	for _, pod := range all {
		on[pod.Spec.NodeName]++
	}
	return slices.MaxFunc(specs, func(a, b controlplane.NodeSpec) int { return cmp.Compare(on[a.Name], on[b.Name]) })
}

// recreateOnReplacement adds the replacement node and recreates the evicted Pods one at a time. It
// records the unschedulable ones in refused and deletes each of them before creating the next Pod.
func recreateOnReplacement(t *testing.T, leaving []types.NamespacedName, all []*corev1.Pod, twin controlplane.NodeSpec, refused map[string]string) {
	t.Helper()
	gone := slices.DeleteFunc(slices.Clone(all), func(p *corev1.Pod) bool { return !slices.Contains(leaving, client.ObjectKeyFromObject(p)) })
	deleteAndReset(t, gone)
	if err := cp.AddNodes(cleanupContext(t), []controlplane.NodeSpec{twin}); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, func() error {
		for _, pod := range pods(t, client.MatchingLabels{"app": "agent"}) {
			if pod.Spec.NodeName == twin.Name {
				return nil
			}
		}
		if len(twin.Taints) > 0 {
			return nil // the DaemonSet does not tolerate the node's taint
		}
		return fmt.Errorf("no DaemonSet's Pod is on %s yet", twin.Name)
	})
	for _, pod := range gone {
		create(t, pod)
		if awaitDecision(t, pod); pod.Spec.NodeName == "" {
			refused[pod.Name] = "refused"
			deleteAndReset(t, []*corev1.Pod{pod})
		}
	}
	deleteAndReset(t, gone)
	if err := api.Delete(cleanupContext(t), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: twin.Name}}); err != nil {
		t.Fatal(err)
	}
}

// twinNodes returns six nodes in two zones. Some are smaller, and one is tainted.
func (d *generator) twinNodes() []controlplane.NodeSpec {
	var specs []controlplane.NodeSpec
	for i := range 6 {
		name := "twin-" + strconv.Itoa(i)
		n := controlplane.NodeSpec{Name: name,
			Labels:   map[string]string{"pool": "twin", corev1.LabelTopologyZone: "twin-" + strconv.Itoa(i%2), "rack": strconv.Itoa(i % 3), driver: name},
			Capacity: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(strconv.Itoa(2 + i%2)), corev1.ResourcePods: resource.MustParse("7")}}
		if i < 2 {
			n.Taints = []corev1.Taint{{Key: "kept", Value: "x", Effect: corev1.TaintEffectNoSchedule}}
		}
		specs = append(specs, n)
	}
	return specs
}

// singles creates Pods without a controller and returns the scheduled ones, sorted by name.
func (d *generator) singles(t *testing.T) []*corev1.Pod {
	t.Helper()
	var all []*corev1.Pod
	for i := range 14 {
		template := d.deployment().Spec.Template
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: fmt.Sprintf("single-%02d", i), Labels: template.Labels}, Spec: template.Spec}
		pod.Spec.NodeSelector["pool"] = "twin"
		for j := range pod.Spec.TopologySpreadConstraints {
			pod.Spec.TopologySpreadConstraints[j].NodeTaintsPolicy = nil // otherwise cordoned nodes would be counted differently
		}
		if d.oneIn(3) {
			pod.Spec.Tolerations = []corev1.Toleration{{Key: "kept", Operator: corev1.TolerationOpExists}}
		}
		if d.oneIn(4) {
			d.claim(t, pod)
		}
		pod.Spec.Priority = nil
		create(t, pod)
		if awaitDecision(t, pod); pod.Spec.NodeName == "" {
			deleteAndReset(t, []*corev1.Pod{pod})
			continue
		}
		all = append(all, pod)
	}
	return all
}

// claim gives a Pod a volume that is tied to a zone, or to one node by the driver's label.
func (d *generator) claim(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	at := "twin-" + strconv.Itoa(d.IntN(6))
	key, value := driver, at
	if d.oneIn(2) {
		key, value = corev1.LabelTopologyZone, pick(d, "twin-0", "twin-1")
	}
	size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
	name := "disk-" + strconv.Itoa(d.drawn)
	volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: corev1.PersistentVolumeSpec{
		Capacity: size, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce},
		ClaimRef:                      &corev1.ObjectReference{Namespace: space, Name: name},
		PersistentVolumeReclaimPolicy: corev1.PersistentVolumeReclaimRetain,
		PersistentVolumeSource:        corev1.PersistentVolumeSource{Local: &corev1.LocalVolumeSource{Path: "/data"}},
		NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
			MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: []string{value}}}}}}},
	}}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: space, Name: name}, Spec: corev1.PersistentVolumeClaimSpec{
		AccessModes: volume.Spec.AccessModes, StorageClassName: new(""), VolumeName: name, Resources: corev1.VolumeResourceRequirements{Requests: size},
	}}
	create(t, volume)
	create(t, claim)
	harness.Eventually(t, func() error {
		if err := api.Get(cleanupContext(t), client.ObjectKeyFromObject(claim), claim); err != nil || claim.Status.Phase != corev1.ClaimBound {
			return fmt.Errorf("claim %s is %s: %w", name, claim.Status.Phase, err)
		}
		return nil
	})
	pod.Spec.Volumes = []corev1.Volume{{Name: "data", VolumeSource: corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name}}}}
}

// addVolumes adds the cluster's volumes and claims to q.
func addVolumes(t *testing.T, q *surge.Question) {
	t.Helper()
	var volumes corev1.PersistentVolumeList
	var claims corev1.PersistentVolumeClaimList
	for _, list := range []client.ObjectList{&volumes, &claims} {
		if err := api.List(cleanupContext(t), list); err != nil {
			t.Fatal(err)
		}
	}
	for i := range volumes.Items {
		q.Snapshot.Set(&volumes.Items[i])
	}
	for i := range claims.Items {
		q.Snapshot.Set(&claims.Items[i])
	}
	for _, kind := range []placement.ObjectKind{placement.PersistentVolumes, placement.PersistentVolumeClaims, placement.StorageClasses, placement.CSINodes} {
		q.Snapshot.SetRead(kind, true)
	}
}

// awaitDecision waits until the scheduler has placed a Pod or given up on it.
func awaitDecision(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	harness.Eventually(t, func() error {
		if err := api.Get(cleanupContext(t), client.ObjectKeyFromObject(pod), pod); err != nil {
			return err
		}
		if pod.Spec.NodeName == "" && !unschedulable(pod) {
			return fmt.Errorf("pod %s is not decided on: %v", pod.Name, pod.Status.Conditions)
		}
		return nil
	})
}

// deleteAndReset deletes the Pods and resets the objects so that they can be created again.
func deleteAndReset(t *testing.T, all []*corev1.Pod) {
	t.Helper()
	for _, pod := range all {
		if err := api.Delete(cleanupContext(t), pod, client.GracePeriodSeconds(0)); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
	for _, pod := range all {
		harness.Eventually(t, func() error {
			if err := api.Get(cleanupContext(t), client.ObjectKeyFromObject(pod), &corev1.Pod{}); client.IgnoreNotFound(err) != nil || err == nil {
				return fmt.Errorf("pod %s is not gone: %w", pod.Name, err)
			}
			return nil
		})
		pod.ResourceVersion, pod.UID, pod.ManagedFields, pod.Spec.NodeName, pod.Status = "", "", nil, "", corev1.PodStatus{}
	}
}
