package reconcile

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// newRecorder returns a Placements for a cluster with that many nodes and the governed namespace
// shop.
func newRecorder(t *testing.T, nodes int) (*Placements, client.Client) {
	t.Helper()
	s := state.New(state.Options{Extent: state.Previews, Whole: []schema.GroupKind{state.Node}})
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "dc1"}}
	class.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	shop := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Labels: map[string]string{policy.EnforceLabel: "deny"}}}
	for kind, object := range map[schema.GroupKind]client.Object{state.AffinityClass: class, state.Namespace: shop} {
		if err := s.Set(kind, object); err != nil {
			t.Fatal(err)
		}
	}
	for i := range nodes {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("node-%03d", i), Labels: map[string]string{"zone": fmt.Sprintf("dc%d", 1+i%2)}}}
		node.Status.Allocatable = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("110")}
		if err := s.Set(state.Node, node); err != nil {
			t.Fatal(err)
		}
	}
	c := fake.NewClientBuilder().WithScheme(newScheme(t)).Build()
	return &Placements{State: s, Reader: c, Namespace: "affinity-system", Keep: time.Hour, Every: time.Millisecond}, c
}

// boundPod returns a Pod that the scheduler has just bound.
func boundPod(namespace, name, node string) *corev1.Pod {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, UID: types.UID(name), Labels: map[string]string{policy.ClassLabel: "dc1"}}}
	pod.Spec.NodeName = node
	pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionTrue}}
	return pod
}

// storedRecords returns the records in all ConfigMaps.
func storedRecords(t *testing.T, c client.Client) (found []placement.Record) {
	t.Helper()
	var list corev1.ConfigMapList
	if err := c.List(t.Context(), &list); err != nil {
		t.Fatal(err)
	}
	for i := range list.Items {
		for line := range strings.Lines(list.Items[i].Data[placement.RecordsKey]) {
			if len(line) > targetRecordBytes+1 {
				t.Errorf("a record of %d bytes", len(line))
			}
			var r placement.Record
			if err := json.Unmarshal([]byte(line), &r); err != nil {
				t.Fatal(err)
			}
			found = append(found, r)
		}
	}
	return found
}

func TestPlacements_RecordsOnlyAsLeaderAndFlushesOnExit(t *testing.T) {
	p, c := newRecorder(t, 200)
	p.Every = time.Hour
	p.Bound(boundPod("shop", "early", "node-000"))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- p.Run(ctx, c, logr.Discard()) }()
	for elected := false; !elected; time.Sleep(time.Millisecond) {
		p.mu.Lock()
		elected = p.workTime != nil
		p.mu.Unlock()
	}
	p.Bound(boundPod("shop", "inside", "node-000"))
	p.Bound(boundPod("shop", "outside", "node-001"))
	p.Bound(boundPod("elsewhere", "free", "node-001"))
	named := boundPod("shop", "named", "node-001")
	named.Status.Conditions = nil
	p.Bound(named)
	cancel()
	if err := <-ended; err != nil {
		t.Fatal(err)
	}
	p.Bound(boundPod("shop", "late", "node-000"))
	got := storedRecords(t, c)
	if len(got) != 2 || got[0].Pod != "inside" || got[0].Outside || got[1].Pod != "outside" || !got[1].Outside {
		t.Fatalf("got %+v", got)
	}
	if got[0].Candidates != 200 || len(got[0].Best) >= 200 {
		t.Errorf("%d candidates, %d named: want all counted, and as many named as there is room", got[0].Candidates, len(got[0].Best))
	}
}

// The API server copies the labels of a Binding to the Pod without validating them.
func TestPlacements_OversizedRecordDoesNotBlockOthers(t *testing.T) {
	p, c := newRecorder(t, 1)
	p.setWorkTime(rate.NewLimiter(rate.Inf, workMicrosBurst))
	long := boundPod("shop", "long", "node-000")
	long.Labels[policy.ClassLabel] = strings.Repeat("x", corev1.MaxSecretSize) // the size limit of a ConfigMap
	p.Bound(long)
	p.Bound(boundPod("shop", "next", "node-000"))
	if p.lost != 1 || len(p.historyOf("shop")) != 1 {
		t.Errorf("%d Pods are lost, and %d shown to their namespace", p.lost, len(p.historyOf("shop")))
	}
	if err := p.flush(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	if got := storedRecords(t, c); len(got) != 1 || got[0].Pod != "next" {
		t.Errorf("%d records", len(got))
	}
}

func TestPlacements_DeletesExpiredRecords(t *testing.T) {
	p, c := newRecorder(t, 1)
	for name, at := range map[string]time.Time{"old": time.Now().Add(-2 * time.Hour), "new": time.Now(), "older": time.Now().Add(-time.Minute)} {
		object := p.newConfigMap([]string{"{}"}, 0)
		object.Name, object.CreationTimestamp = name, metav1.NewTime(at)
		if name == "new" {
			object.Annotations[placement.RecordsAnnotation] = fmt.Sprint(maxStoredRecords)
		}
		if err := c.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	other := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: p.Namespace, Name: "other", CreationTimestamp: metav1.NewTime(time.Unix(0, 0))}}
	if err := c.Create(t.Context(), other); err != nil {
		t.Fatal(err)
	}
	if err := p.deleteExpired(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	var left corev1.ConfigMapList
	if err := c.List(t.Context(), &left); err != nil {
		t.Fatal(err)
	}
	if len(left.Items) != 2 || left.Items[0].Name != "new" || left.Items[1].Name != "other" {
		t.Errorf("got the ConfigMaps %v, want the newest within the limit and those that hold no records", left.Items)
	}
}

// While records cannot be written, memory stays bounded and the dropped records are counted.
func TestPlacements_BoundsPendingMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: records 100,000 Pods to measure the heap")
	}
	p, _ := newRecorder(t, 100)
	p.setWorkTime(newWorkTimeLimiter())
	before := heap()
	began := time.Now()
	for i := range 100_000 {
		p.Bound(boundPod("shop", fmt.Sprintf("web-%06d", i), "node-000"))
	}
	took, size := time.Since(began), heap()-before
	t.Logf("100,000 Pods on 100 nodes: %d records wait, %d Pods lost, %.1f MiB, %s", len(p.pending), p.lost, float64(size)/(1<<20), took)
	if len(p.pending)+p.lost != 100_000 || len(p.pending) > maxPendingRecords || size > maxPendingRecords*targetRecordBytes*5/4 {
		t.Errorf("%d recorded, %d lost, %d bytes", len(p.pending), p.lost, size)
	}
}

func heap() int64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}
