package feed

import (
	"context"
	"errors"
	"runtime"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

func TestWatchStore_BufferedPodUsesLessThanAKilobyte(t *testing.T) {
	transform, buffer := newFixture(state.Previews).pods.Transformer(), make([]any, 5000)
	before := heapInUse()
	for i := range buffer {
		var err error
		if buffer[i], err = transform(numberedPod(i)); err != nil {
			t.Fatal(err)
		}
	}
	if each := (int(heapInUse()) - int(before)) / len(buffer); each > 1024 {
		t.Errorf("a buffered Pod takes %d bytes, want at most 1024", each)
	}
	runtime.KeepAlive(buffer)
}

// pagingClient serves two pages of one Pod each.
type pagingClient struct{ client.WithWatch }

func (pagingClient) RESTMapper() meta.RESTMapper { return mapper() }

func (pagingClient) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	asked, pods := new(client.ListOptions).ApplyOptions(options).AsListOptions(), list.(*corev1.PodList)
	if asked.Limit == 0 || asked.ResourceVersion != "" {
		return errors.New("an API server may answer this request with every Pod")
	}
	if pods.ResourceVersion, pods.Items = "7", []corev1.Pod{*pod("web"+asked.Continue, "n1")}; asked.Continue == "" {
		pods.Continue = "2"
	}
	return nil
}

func TestWatchStore_ListsPodsInPages(t *testing.T) {
	f := newFixture(state.Previews)
	f.pods.client = pagingClient{}
	list, err := f.pods.list(t.Context(), metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		t.Fatal(err)
	}
	if got := list.(metav1.ListInterface); got.GetResourceVersion() != "7" || got.GetContinue() != "" {
		t.Errorf("got resourceVersion %q and continue %q, want 7 and none", got.GetResourceVersion(), got.GetContinue())
	}
	items, err := meta.ExtractListWithAlloc(list)
	if err := errors.Join(err, f.nodes.Add(node("n1")), f.pods.Add(pod("deleted", "n1")), f.pods.Replace(anyOf(items...), "7")); err != nil {
		t.Fatal(err)
	}
	if got, want := f.podsPerNode(t), "n1:2 "; got != want {
		t.Errorf("Pods by node %q, want %q", got, want)
	}
}
