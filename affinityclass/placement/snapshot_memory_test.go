package placement_test

import (
	"runtime"
	"strconv"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// bytesPerPod is the snapshot's memory limit for one scheduled Pod.
const bytesPerPod = 700

func TestSnapshot_MemoryPerPod(t *testing.T) {
	const nodes = 1000
	tests := []struct {
		name   string
		change func(int, *v1.Pod)
	}{
		{"Pods of Deployments share their labels", func(int, *v1.Pod) {}},
		{"Pods of StatefulSets have labels of their own", func(i int, p *v1.Pod) {
			p.Labels["statefulset.kubernetes.io/pod-name"] = p.Name
			p.Labels["apps.kubernetes.io/pod-index"] = strconv.Itoa(i)
		}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := placement.NewSnapshot()
			for i := range nodes {
				s.SetNode(node(nodeName(i)))
			}
			without := heap()
			for i := range 10 * nodes {
				p := largeClusterPod(i, nodes)
				p.Name = string([]byte(p.Name)) // a separate allocation, as after decoding
				tt.change(i, p)
				s.SetPod(p)
			}
			each := (int64(heap()) - int64(without)) / (10 * nodes)
			if each > bytesPerPod || each < 50 {
				t.Errorf("a placed Pod takes %d bytes, want at most %d and no less than one can", each, bytesPerPod)
			}
			t.Logf("%d bytes for a placed Pod", each)
			runtime.KeepAlive(s)
		})
	}
}

func heap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
