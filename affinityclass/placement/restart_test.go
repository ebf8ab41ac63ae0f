package placement_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// restartOne returns the result of creating one Pod that has a high priority.
func restartOne(t *testing.T, s *placement.Snapshot, limit int64, change ...func(*v1.Pod)) placement.RestartResult {
	t.Helper()
	object := pod("new", change...)
	object.Spec.Priority = new(int32(100))
	request, err := placement.FromNewPod(object)
	if err != nil {
		t.Fatal(err)
	}
	request.Generated = true

	restart := placement.Restart{Name: "new", Replicas: []placement.Replica{{Request: request}}}
	return s.Restart([]placement.Restart{restart}, placement.Options{Limit: limit})[0]
}

func TestRestart_PreemptsOnlyThePodsInTheWay(t *testing.T) {
	type changes = []func(*v1.Pod)
	for name, tt := range map[string]struct{ request, victim changes }{
		"resources":         {changes{asks(v1.ResourceCPU, "2")}, changes{asks(v1.ResourceCPU, "3")}},
		"host port":         {changes{hostPort(80)}, changes{hostPort(80)}},
		"own anti-affinity": {changes{apart("victim", v1.LabelHostname)}, nil},
		"its anti-affinity": {nil, changes{apart("new", v1.LabelHostname)}},
		"spread":            {changes{app("victim"), spreads("victim", v1.LabelHostname, 1, func(c *v1.TopologySpreadConstraint) { c.MinDomains = new(int32(2)) })}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			s := placement.NewSnapshot()
			s.SetNode(node("a"))
			s.SetPod(pod("before", on("a")))
			s.SetPod(pod("victim", append(tt.victim, on("a"))...))
			s.SetPod(pod("way-behind", on("a")))

			result := restartOne(t, s, 0, tt.request...)
			if fmt.Sprint(result.Victims) != "[shop/victim]" || result.Reasons != nil {
				t.Errorf("got %+v, want only shop/victim to be preempted", result)
			}
		})
	}
}

func TestRestart_PodThatFitsNowhereTakesLinearWork(t *testing.T) {
	const nodes, stepsPerNode = 300, 50
	s := placement.NewSnapshot()
	for i := range nodes {
		name := fmt.Sprint("n", i)
		s.SetNode(node(name))
		s.SetPod(pod(name, on(name)))
	}

	result := restartOne(t, s, nodes*stepsPerNode, asks(v1.ResourceCPU, "5"), spreads("new", v1.LabelHostname, 1))
	if len(result.Reasons) != 1 || result.Reasons[0].Stage != placement.StageResources || len(result.Unknown) > 0 {
		t.Errorf("got %+v, want a lack of resources within the step limit", result)
	}
}

// Node a fills up while the restart runs, so a count of its volumes must not outlive a placement.
func TestRestart_StopsAtTheAttachLimit(t *testing.T) {
	const driver, limit = "disk.example.com", 3
	csiNode := &storagev1.CSINode{ObjectMeta: metav1.ObjectMeta{Name: "a"}}
	csiNode.Spec.Drivers = []storagev1.CSINodeDriver{{Name: driver, Allocatable: &storagev1.VolumeNodeResources{Count: new(int32(limit))}}}
	s := cluster(node("a"), csiNode)

	mounting := func(name string, change ...func(*v1.Pod)) *v1.Pod {
		volume := &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}}
		volume.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: driver, VolumeHandle: name}
		s.Set(volume)
		s.Set(&v1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}, Spec: v1.PersistentVolumeClaimSpec{VolumeName: name}})

		p := pod(name, change...)
		p.Spec.Volumes = []v1.Volume{{Name: "data", VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: name}}}}
		return p
	}
	s.SetPod(mounting("running", on("a")))
	attachment := storagev1.VolumeAttachmentSpec{Attacher: driver, NodeName: "a", Source: storagev1.VolumeAttachmentSource{PersistentVolumeName: new("running")}}
	s.Set(&storagev1.VolumeAttachment{ObjectMeta: metav1.ObjectMeta{Name: "running"}, Spec: attachment})

	var replicas []placement.Replica
	for i := range limit {
		replicas = append(replicas, placement.Replica{Request: request(t, mounting(fmt.Sprint("new", i)))})
	}
	for count, wantPending := range map[int]int{limit - 1: 0, limit: 1} {
		result := s.Restart([]placement.Restart{{Name: "new", Replicas: replicas[:count]}}, placement.Options{})[0]
		if result.Pending != wantPending {
			t.Errorf("%d new Pods: got %+v, want %d Pending", count, result, wantPending)
		}
	}
}

func TestRestart_WorkloadWithoutResultStillCompetes(t *testing.T) {
	s := cluster(node("a"))
	tooMany := starting(t, "first", 2, asks(v1.ResourceCPU, "3"))
	tooMany.Detail = placement.NoResult
	second := later(starting(t, "second", 1, asks(v1.ResourceCPU, "3")))

	results := s.Restart([]placement.Restart{tooMany, second}, placement.Options{})
	if !reflect.ValueOf(results[0]).IsZero() {
		t.Errorf("first: got %+v, want an empty result", results[0])
	}
	if !results[1].Displaced || !results[1].Full {
		t.Errorf("second: got %+v, want it to lose its room", results[1])
	}
}

// Each Pod of the long rollout takes a round, in which the stuck Pod gets its turn.
func TestRestart_WaitingPodKeepsItsStepLimit(t *testing.T) {
	const nodes, stepsPerNode = 200, 500
	s := placement.NewSnapshot()
	for i := range nodes {
		s.SetNode(node(nodeName(i), zone("z0")))
	}
	long := placement.Restart{Name: "agents", Paired: true, MaxUnavailable: 1}
	for i := range nodes {
		replica := moving(t, s, fmt.Sprint("agent", i), nodeName(i)).Replicas[0]
		replica.Node = nodeName(i)
		long.Replicas = append(long.Replicas, replica)
	}

	for want, obstacle := range map[string]func(*v1.Pod){
		placement.StageAffinity:  near("gone", v1.LabelTopologyZone),
		placement.StageResources: asks(v1.ResourceCPU, "5"),
	} {
		result := s.Restart([]placement.Restart{starting(t, "stuck", 1, obstacle), long}, placement.Options{Limit: nodes * stepsPerNode})[0]
		if got := summarize(result); got != "fails: "+want {
			t.Errorf("got %q, want a failure of the stage %s", got, want)
		}
	}
}

// In the first trial, the Pod fails before the other workload acts.
func TestRestart_WaitingPodNoticesWhatItWaitsFor(t *testing.T) {
	type changes = []func(*v1.Pod)
	large := asks(v1.ResourceCPU, "3")
	priority := func(p *v1.Pod) { p.Spec.Priority = new(int32(100)) }
	mounts := func(p *v1.Pod) {
		p.Spec.Volumes = []v1.Volume{{Name: "data", VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
	}
	onHost := func(name string) func(*v1.Pod) { return selects(v1.LabelHostname, name) }

	// The Pod waits for node a. Node b is in the same zone, and node c in another.
	for name, tt := range map[string]struct{ waiting, old, next changes }{
		"resources":               {changes{large}, changes{on("a"), large}, changes{onHost("c")}},
		"host port":               {changes{hostPort(80)}, changes{on("a"), hostPort(80)}, changes{onHost("c")}},
		"room for a preemption":   {changes{asks(v1.ResourceCPU, "4"), priority}, changes{on("a"), large, priority}, changes{onHost("c")}},
		"affinity target arrives": {changes{near("other", v1.LabelTopologyZone)}, changes{on("c")}, changes{onHost("b")}},
		"own anti-affinity":       {changes{apart("other", v1.LabelTopologyZone)}, changes{on("b")}, changes{onHost("c")}},
		"its anti-affinity":       {nil, changes{on("b"), apart("waiting", v1.LabelTopologyZone)}, changes{onHost("c")}},
		"exclusive claim":         {changes{mounts}, changes{on("b"), mounts}, changes{onHost("c")}},
	} {
		t.Run(name, func(t *testing.T) {
			claim := &v1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "data"}}
			claim.Spec = v1.PersistentVolumeClaimSpec{VolumeName: "data", AccessModes: []v1.PersistentVolumeAccessMode{v1.ReadWriteOncePod}}
			old := pod("other", tt.old...)
			s := cluster(node("a", zone("z0")), node("b", zone("z0")), node("c", zone("z1")), old, pod("small", on("a"), asks(v1.ResourceCPU, "1")),
				claim, &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: "data"}})

			waiting := starting(t, "waiting", 1, append(tt.waiting, onHost("a"))...)
			other := starting(t, "other", 1, tt.next...)
			other.Replicas[0].Old = request(t, old)

			if alone := s.Restart([]placement.Restart{waiting}, placement.Options{})[0]; alone.Reasons == nil && alone.Victims == nil {
				t.Fatalf("got %+v without the other restart, want the Pod to be blocked", alone)
			}
			result := s.Restart([]placement.Restart{waiting, other}, placement.Options{})[0]
			if got := summarize(result); result.Reasons != nil || strings.Contains(strings.Join(result.Unknown, ""), "it depends on the order") {
				t.Errorf("got %q (%v), want the Pod to find a node in every order", got, result.Unknown)
			}
		})
	}
}

// Each Pod of db is tied to its zone. While db-1 is missing, the spread keeps a new Pod out of the other zone.
func TestRestart_SpreadThatAPreemptionBreaksIsALackOfRoom(t *testing.T) {
	s := cluster(node("a", zone("z0")), node("b", zone("z1")))
	ignoresAffinity := func(c *v1.TopologySpreadConstraint) { c.NodeAffinityPolicy = new(v1.NodeInclusionPolicyIgnore) }
	db := placement.Restart{Name: "db", Paired: true, MaxUnavailable: 1, Later: true}
	for i, host := range []string{"a", "b", "a"} {
		spec := []func(*v1.Pod){app("db"), asks(v1.ResourceCPU, "1"), selects(v1.LabelHostname, host), spreads("db", v1.LabelTopologyZone, 1, ignoresAffinity)}
		old := pod(fmt.Sprint("db-", i), append(spec, on(host))...)
		s.SetPod(old)
		replica := starting(t, old.Name, 1, spec...).Replicas[0]
		replica.Old = request(t, old)
		db.Replicas = append(db.Replicas, replica)
	}
	urgent := starting(t, "urgent", 1, asks(v1.ResourceCPU, "4"), selects(v1.LabelHostname, "b"), func(p *v1.Pod) { p.Spec.Priority = new(int32(100)) })

	if got := s.Restart([]placement.Restart{db, urgent}, placement.Options{})[0]; !got.Full {
		t.Errorf("got %q, want a lack of room", summarize(got))
	}
}
