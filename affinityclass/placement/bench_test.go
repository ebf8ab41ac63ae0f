package placement_test

import (
	"runtime"
	"strconv"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// benchmarkPods returns the four Pods that test/conformance also runs through kube-scheduler's plugins.
func benchmarkPods() map[string]*v1.Pod {
	base := func(change ...func(*v1.Pod)) *v1.Pod {
		change = append(change, in("team-3"), app("app-3"), asks(v1.ResourceCPU, "100m"))
		return pod("newcomer", change...)
	}
	return map[string]*v1.Pod{
		"plain":             base(),
		"zone spread":       base(spreads("app-3", v1.LabelTopologyZone, 5)),
		"apart by host":     base(apart("app-3", v1.LabelHostname)),
		"near one, by zone": base(near("app-3", v1.LabelTopologyZone)),
	}
}

func BenchmarkPreview(b *testing.B) {
	for _, n := range []int{500, 1000, 5000, 15000} {
		s := largeCluster(n)
		for name, p := range benchmarkPods() {
			r := request(b, p)
			b.Run(name+"/"+strconv.Itoa(n), func(b *testing.B) {
				b.ReportAllocs()
				for b.Loop() {
					s.Preview(r, placement.Options{})
				}
			})
		}
	}
}

// BenchmarkGrowth reports how many times longer a preview takes in a cluster with 15 times the
// nodes. All clusters stay in memory throughout, so garbage collection costs the same, and the
// fastest run of each counts.
//
// One small cluster fits in the CPU cache. The "uncached" figure therefore compares with 15 small
// clusters in turn, which use as much memory as the large one.
func BenchmarkGrowth(b *testing.B) {
	small, large := make([]*placement.Snapshot, 15), largeCluster(15000)
	for i := range small {
		small[i] = largeCluster(1000)
	}
	for name, p := range benchmarkPods() {
		r := request(b, p)
		b.Run(name, func(b *testing.B) {
			one, all, other := time.Hour, time.Hour, time.Hour
			for b.Loop() {
				one, all, other = min(one, fastestPass(r, small[0])), min(all, fastestPass(r, small...)), min(other, fastestPass(r, large))
			}
			b.ReportMetric(float64(other)/float64(one), "growth")
			b.ReportMetric(15*float64(other)/float64(all), "uncached")
			b.ReportMetric(float64(other.Microseconds()), "large-µs")
		})
	}
}

// fastestPass returns the fastest of three passes over the snapshots.
func fastestPass(r *placement.Request, snapshots ...*placement.Snapshot) time.Duration {
	least := time.Hour
	for range 3 {
		start := time.Now()
		for _, s := range snapshots {
			s.Preview(r, placement.Options{})
		}
		least = min(least, time.Since(start))
	}
	return least
}

// The cost of an update should not depend on the number of Pods.
func BenchmarkSetPod(b *testing.B) {
	for _, n := range []int{500, 15000} {
		s := largeCluster(n)
		p := largeClusterPod(3, n)
		b.Run(strconv.Itoa(n), func(b *testing.B) {
			for b.Loop() {
				s.SetPod(p)
			}
		})
	}
}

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
