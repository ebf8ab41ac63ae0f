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

// Without the size limit, 16,384 owners with thousands of owner references each take over 7 GiB.
func TestOwnerCache_MemoryLimit(t *testing.T) {
	const size, most = 16384, 96 << 20 // bytes
	for _, owners := range []int{1, 10, 20, 31, 32, 500} {
		memo, before := newOwnerCache(size, time.Hour), Heap()
		for i := range size {
			uid := types.UID(fmt.Sprint("u", i))
			memo.add(lineage.Ref{Name: "x", UID: uid}, readResult{object: objectWithOwners(uid, owners), at: time.Now()})
		}
		took := int64(Heap()) - int64(before)
		t.Logf("%d owners each: %d MiB, %d cached", owners, took>>20, memo.entries.Len())
		if took > most {
			t.Errorf("owners with %d owners each take %d MiB", owners, took>>20)
		}
		if usual := owners <= 10; usual && memo.entries.Len() != size {
			t.Errorf("of owners with %d owners %d are cached", owners, memo.entries.Len())
		}
		runtime.KeepAlive(memo)
	}
}

func objectWithOwners(uid types.UID, owners int) *lineage.Object {
	object := &lineage.Object{UID: uid, Owners: make([]metav1.OwnerReference, owners)}
	for i := range object.Owners {
		object.Owners[i] = metav1.OwnerReference{APIVersion: "v", Kind: "k", Name: "n", UID: "u"}
	}
	return object
}

// Heap returns the number of live heap bytes.
func Heap() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
