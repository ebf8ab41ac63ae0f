package placement_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// watchState returns a State that is kept current by the product's own watches.
func watchState(t *testing.T) *state.State {
	t.Helper()
	config, err := cp.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	watcher, err := client.NewWithWatch(config, client.Options{Scheme: scheme.Scheme})
	if err != nil {
		t.Fatal(err)
	}
	s := state.New(state.Options{})
	watch := feed.NewWatch(watcher, s, logr.Discard())
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- watch.Start(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Errorf("watch the API server: %v", err)
		}
	})
	harness.Holds(t, "every kind was listed", func() bool {
		for _, kind := range state.Kinds(s.Options()) {
			if !watch.HasSynced(kind.GroupKind()) {
				return false
			}
		}
		return true
	})
	return s
}

// awaitScheduledPods waits until the State has the given number of scheduled Pods. The scheduler
// receives Pod events in order, so it also knows these Pods before it sees the next one.
func awaitScheduledPods(t *testing.T, s *state.State, placed int) {
	t.Helper()
	harness.Holds(t, fmt.Sprintf("%d Pods have a node", placed), func() (so bool) {
		s.Placed(func(all *placement.Snapshot) { so = all.Pods() == placed })
		return so
	})
}

func preview(t *testing.T, s *state.State, pod *corev1.Pod) (seen *placement.Preview) {
	t.Helper()
	request, err := placement.FromPod(pod)
	if err != nil {
		t.Fatal(err)
	}
	s.Placed(func(all *placement.Snapshot) { seen = all.Preview(request, placement.Options{}) })
	return seen
}
