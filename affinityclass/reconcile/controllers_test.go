package reconcile

import (
	"context"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

func TestRun_CanRestartAndDetachesQueues(t *testing.T) {
	config := Config{
		State:   state.New(state.Options{Whole: []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node}}),
		Changes: &Changes{}, Usage: NewUsage(), Children: NewChildren(family{}), Closed: emptyClosed(), Log: logr.Discard(),
	}
	for range 10 {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		if err := Run(ctx, config); err != nil {
			t.Errorf("Run returned %v", err)
		}
	}
	left := func() (queues int) {
		for _, r := range []*enqueuer{&config.Changes.classes, &config.Changes.exemptions, &config.Usage.changed, &config.Children.enqueuer, &config.Closed.enqueuer} {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.queue != nil {
				queues++
			}
		}
		return queues
	}
	for deadline := time.Now().Add(10 * time.Second); left() > 0; time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d enqueuers are still attached to a stopped controller", left())
		}
	}
}

// emptyClosed returns a Closed without releases.
func emptyClosed() *Closed { return &Closed{Releases: state.New(state.Options{}).Releases()} }

func newScheme(t *testing.T) *runtime.Scheme {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{v1alpha1.AddToScheme, corev1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return scheme
}
