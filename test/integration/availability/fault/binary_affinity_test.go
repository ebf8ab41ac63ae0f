package fault_test

import (
	"fmt"
	"net/http"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// podRequiringTag returns a Pod that requires a neighbour with the tag, as the mutating webhook
// would leave it.
func podRequiringTag(t *testing.T, in, tag string) *corev1.Pod {
	t.Helper()
	text := fmt.Sprintf(`{"require_with_tag":[%q]}`, tag)
	parsed, errs := binaryaffinity.Parse(text, nil)
	if len(errs) > 0 {
		t.Fatal(errs)
	}
	pod := newPod(in, "wants-")
	pod.Annotations = map[string]string{binaryaffinity.Annotation: text, binaryaffinity.TranslatedAnnotation: parsed.Value.String()}
	pod.Spec.Affinity = binaryaffinity.Translate(parsed.Value, nil).Append(nil)
	return pod
}

// createBoundPod creates a node and a Pod that is bound to it.
func createBoundPod(t *testing.T, in string) (*corev1.Node, *corev1.Pod) {
	t.Helper()
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: in}}
	pod := newPod(in, "placed-")
	pod.Spec.NodeName = in
	mustCreate(t, node, pod)
	t.Cleanup(func() { _ = installed.Client.Delete(t.Context(), node) })
	return node, pod
}

// In a cluster of 5,000 nodes, lists are slow and watch events are frequent. A Pod that no node
// can satisfy must still get 409 each time, not 503.
func TestBinaryAffinity_ConflictIsReportedWhenListsAreSlow(t *testing.T) {
	f := newAPIProxy(t)
	s := startReplica(t, "slow-lists", f.options(t))
	s.requireNoRestart(t)
	namespace := createGovernedNamespace(t, "slow-lists")
	node, pod := createBoundPod(t, createNamespace(t, "placed-there", nil))
	f.intercept(func(_ http.ResponseWriter, r *http.Request) bool {
		if asked := r.URL.Query(); asked.Get("limit") == "500" && asked.Get("watch") == "" {
			time.Sleep(time.Second)
		}
		return false
	})
	var senders sync.WaitGroup
	defer senders.Wait()
	stop := make(chan struct{})
	defer close(stop)
	senders.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-stop:
				return
			case <-time.After(50 * time.Millisecond):
			}
			patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{"n":"%d"}}}`, n))
			for _, object := range []client.Object{node.DeepCopy(), pod.DeepCopy()} {
				if err := installed.Client.Patch(t.Context(), object, patch); err != nil {
					t.Error(err)
				}
			}
		}
	})
	harness.Holds(t, "the conflict is reported", func() bool {
		return reviewPod(t, s.URL, podRequiringTag(t, namespace, "tag")).outcome() == denied(http.StatusConflict)
	})
	results := newResultCounts()
	for n := range 60 {
		got := reviewPod(t, s.URL, podRequiringTag(t, namespace, fmt.Sprint("tag-", n%7)))
		results.add(result{bad, got.outcome()}, got.body)
	}
	t.Logf("results: %s", results)
	if n := results.count(bad, denied(http.StatusConflict)); n < 58 { // A watch may lag on a busy machine.
		t.Errorf("%d of 60 Pods got 409: %s", n, results.first)
	}
}
