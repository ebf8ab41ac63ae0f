package feed

import (
	"github.com/cozystack/affinityclass/affinityclass/state"

	"fmt"
	"runtime"
	"testing"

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
