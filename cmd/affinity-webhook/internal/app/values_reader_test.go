package app

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/review"
)

// blockingReader blocks reads in one namespace until unblock is closed.
type blockingReader struct {
	client.Reader
	namespace string
	unblock   chan struct{}
	started   atomic.Int32
}

func (s *blockingReader) Get(_ context.Context, at client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	if at.Namespace == s.namespace {
		s.started.Add(1)
		<-s.unblock
	}
	object.(*corev1.ConfigMap).Data = map[string]string{"values.yaml": "a: 1"}
	return nil
}

// All reviews share one rate-limited client, so one tenant must not be able to use it up.
func TestValuesReader_LimitsConcurrencyPerTenant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads, err := cluster.New(cluster.Options{Config: &rest.Config{}, Share: cluster.Share{Concurrency: 3, Holder: func(namespace string) string { return namespace[:4] }}})
		if err != nil {
			t.Fatal(err)
		}
		reader := &blockingReader{namespace: "loud", unblock: make(chan struct{})}
		values, from := valuesReader{reader, reads.Enter}, review.ValuesReference{Kind: "ConfigMap", Name: "a"}
		for range 50 {
			go func() { _, _ = values.Values(t.Context(), "loud", from) }()
		}
		synctest.Wait()
		if started := reader.started.Load(); started != 3 {
			t.Errorf("%d reads of one namespace are in flight, want 3", started)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := values.Values(ctx, "loud-too", from); err == nil {
			t.Error("a read in the tenant's second namespace exceeded its limit")
		}
		if text, err := values.Values(t.Context(), "quiet", from); err != nil || string(text) != "a: 1" {
			t.Errorf("another tenant read %q, %v", text, err)
		}
		close(reader.unblock)
	})
}
