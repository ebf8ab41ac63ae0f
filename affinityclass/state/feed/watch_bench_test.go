package feed

import (
	"github.com/cozystack/affinityclass/affinityclass/state"

	"fmt"
	"runtime"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// clusterWithPods returns a fixture with ten tagged Pods per node, in 50 namespaces and with 20
// tags.
func clusterWithPods(tb testing.TB, pods int) fixture {
	tb.Helper()
	f := newFixture(state.Previews)
	for i := range pods / 10 {
		if err := f.nodes.Add(node(fmt.Sprintf("node-%d", i))); err != nil {
			tb.Fatal(err)
		}
	}
	for i := range pods {
		if err := f.pods.Add(numberedPod(i)); err != nil {
			tb.Fatal(err)
		}
	}
	return f
}

func numberedPod(i int) *corev1.Pod {
	p := pod(fmt.Sprintf("pod-%d", i), fmt.Sprintf("node-%d", i/10), fmt.Sprintf("tag-%02d", i%20))
	p.Namespace = fmt.Sprintf("team-%d", i/10%50)
	return p
}

// hotPods returns few enough Pods for their data to stay in the CPU cache at any cluster size, so
// that the benchmarks measure the snapshot and not memory latency.
func hotPods() (pods []*corev1.Pod) {
	for i := range 100 {
		pods = append(pods, numberedPod(i))
	}
	return pods
}

// recreatePods deletes each Pod and adds it again.
func recreatePods(tb testing.TB, f fixture, pods []*corev1.Pod) {
	for _, p := range pods {
		if err := f.pods.Delete(p); err != nil {
			tb.Fatal(err)
		}
		if err := f.pods.Add(p); err != nil {
			tb.Fatal(err)
		}
	}
}

func BenchmarkUpdate(b *testing.B) {
	for _, size := range []int{1_000, 100_000} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			f, pods := clusterWithPods(b, size), hotPods()
			b.ReportAllocs()
			for i := 0; b.Loop(); i++ {
				recreatePods(b, f, pods[i%len(pods):i%len(pods)+1])
			}
		})
	}
}

// BenchmarkUpdateScaling reports the cost of an update with 100,000 cached Pods relative to 1,000.
// The target is a ratio of at most 1.5. It compares the fastest of the alternating rounds, because
// a busy machine only makes rounds slower.
func BenchmarkUpdateScaling(b *testing.B) {
	few, many, pods := clusterWithPods(b, 1_000), clusterWithPods(b, 100_000), hotPods()
	round := func(f fixture) time.Duration {
		start := time.Now()
		recreatePods(b, f, pods)
		return time.Since(start)
	}
	var at1k, at100k []time.Duration
	for b.Loop() {
		at1k, at100k = append(at1k, round(few)), append(at100k, round(many))
	}
	b.ReportMetric(float64(slices.Min(at100k))/float64(slices.Min(at1k)), "ratio")
}

// The sizing guidance in the docs relies on this figure.
func TestWatchStore_PodUsesLessThanAKilobyte(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: caches 20,000 Pods to measure the heap")
	}
	const pods = 20_000
	before := heapInUse()
	f := clusterWithPods(t, pods)
	each := (int64(heapInUse()) - int64(before)) / pods
	t.Logf("%d bytes for a placed Pod, and its share of a node", each)
	if each > 1024 || each < 50 {
		t.Errorf("a placed Pod takes %d bytes, want at most 1024 and no less than one can", each)
	}
	runtime.KeepAlive(f)
}

func heapInUse() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}
