package cluster

import (
	"fmt"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// taggedPod returns one of many scheduled Pods in 50 namespaces, ten per node. Each has one of 20 tags
// and unique labels, like a StatefulSet's Pods.
func taggedPod(i int) *v1.Pod {
	p := &v1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: fmt.Sprintf("team-%d", i/10%50), Name: fmt.Sprintf("pod-%d", i), UID: types.UID(fmt.Sprintf("uid-%d", i)),
		Labels: map[string]string{"pod": fmt.Sprint(i), fmt.Sprintf("%stag-%02d", binaryaffinity.TagPrefix, i%20): ""},
	}}
	p.Spec.NodeName = fmt.Sprintf("node-%d", i/10)
	return p
}

func snapshotOfTaggedPods(many int) *Snapshot {
	s := NewSnapshot()
	for i := range many {
		s.SetPod(taggedPod(i))
	}
	return s
}

// An update allocates the same amount and touches one label group, however many Pods there are.
func TestSetPod_TaggedUpdateCostIsConstant(t *testing.T) {
	p := taggedPod(17)
	key := types.NamespacedName{Namespace: p.Namespace, Name: p.Name}
	work := func(s *Snapshot) float64 {
		return testing.AllocsPerRun(200, func() {
			s.RemovePod(key)
			s.SetPod(p)
		})
	}
	few, many := snapshotOfTaggedPods(1_000), snapshotOfTaggedPods(100_000)
	if at1k, at100k := work(few), work(many); at1k != at100k {
		t.Errorf("%v allocations at 1,000 Pods, %v at 100,000", at1k, at100k)
	}
	if groups := len(many.namespaces[p.Namespace].tagged); groups != 2_000 {
		t.Errorf("%d groups of the namespace have tags, want one for each of its 2,000 Pods", groups)
	}
}

// Removed Pods leave no entries in the index of tagged groups.
func TestRemovePod_ClearsTagIndex(t *testing.T) {
	s := snapshotOfTaggedPods(1_000)
	s.SetNamespace(&v1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "team-0"}})
	for i := range 1_000 {
		s.RemovePod(types.NamespacedName{Namespace: taggedPod(i).Namespace, Name: taggedPod(i).Name})
	}
	if len(s.namespaces) != 1 || len(s.namespaces["team-0"].tagged) != 0 {
		t.Errorf("%d namespaces are left, and %d groups in team-0", len(s.namespaces), len(s.namespaces["team-0"].tagged))
	}
}
