package placement_test

import (
	"fmt"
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
