package main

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

// slowFor answers what is read of one namespace only when it is told to.
type slowFor struct {
	client.Reader
	namespace string
	answer    chan struct{}
	asked     atomic.Int32
}

func (s *slowFor) Get(_ context.Context, at client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	if at.Namespace == s.namespace {
		s.asked.Add(1)
		<-s.answer
	}
	object.(*corev1.ConfigMap).Data = map[string]string{"values.yaml": "a: 1"}
	return nil
}

// All reviews read by one client, which makes so many calls a second.
func TestReleasesOfOneTenantTakeNoMoreThanItsShareOfReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads, err := cluster.New(cluster.Options{Config: &rest.Config{}, Share: cluster.Share{Concurrency: 3, Holder: func(namespace string) string { return namespace[:4] }}})
		if err != nil {
			t.Fatal(err)
		}
		reader := &slowFor{namespace: "loud", answer: make(chan struct{})}
		values, from := valuesFrom{reader, reads.Enter}, review.ValuesReference{Kind: "ConfigMap", Name: "a"}
		for range 50 {
			go func() { _, _ = values.Values(t.Context(), "loud", from) }()
		}
		synctest.Wait()
		if asked := reader.asked.Load(); asked != 3 {
			t.Errorf("%d reads of one namespace are under way, want 3", asked)
		}
		soon, end := context.WithTimeout(t.Context(), time.Second)
		defer end()
		if _, err := values.Values(soon, "loud-too", from); err == nil {
			t.Error("a second namespace gives the tenant more")
		}
		if text, err := values.Values(t.Context(), "quiet", from); err != nil || string(text) != "a: 1" {
			t.Errorf("another reads %q, %v", text, err)
		}
		close(reader.answer)
	})
}
