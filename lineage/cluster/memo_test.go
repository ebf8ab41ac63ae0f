package cluster

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/lineage"
)

// Whoever makes 16,384 owners, each with thousands of owners of its own, took more than 7 GiB.
func TestTheMemoTakesNoMoreThanItsBound(t *testing.T) {
	const size, most = 16384, 96 << 20 // bytes
	for _, owners := range []int{1, 10, 20, 31, 32, 500} {
		memo, before := newMemo(size, time.Hour), Heap()
		for i := range size {
			uid := types.UID(fmt.Sprint("u", i))
			memo.learn(lineage.Ref{Name: "x", UID: uid}, reading{object: crowded(uid, owners), at: time.Now()})
		}
		took := int64(Heap()) - int64(before)
		t.Logf("%d owners each: %d MiB, %d remembered", owners, took>>20, memo.kept.Len())
		if took > most {
			t.Errorf("owners with %d owners each take %d MiB", owners, took>>20)
		}
		if usual := owners <= 10; usual && memo.kept.Len() != size {
			t.Errorf("of owners with %d owners %d are remembered", owners, memo.kept.Len())
		}
		runtime.KeepAlive(memo)
	}
}

func crowded(uid types.UID, owners int) *lineage.Object {
	object := &lineage.Object{UID: uid, Owners: make([]metav1.OwnerReference, owners)}
	for i := range object.Owners {
		object.Owners[i] = metav1.OwnerReference{APIVersion: "v", Kind: "k", Name: "n", UID: "u"}
	}
	return object
}

// Heap is how many bytes are in use.
func Heap() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
