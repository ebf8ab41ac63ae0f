package cluster_test

import (
	"errors"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

func TestReads_StartupResponsesAreTemporary(t *testing.T) {
	world := chains.Draw("Pod shop/p < Kafka k", "Pod shop/p <- Cluster c")
	server := serve(t, world)
	reader := newReader(t, server, cluster.Options{RefreshPace: time.Nanosecond, MinInterval: time.Nanosecond, MissAge: time.Hour})
	get := func(kind, name string) error {
		_, err := reader.Begin("shop").Live().Get(t.Context(), refOf(world.Find(kind, name)))
		return err
	}
	if err := get("Cluster", "c"); err != nil {
		t.Fatal(err)
	}

	// A starting API server has loaded neither roles nor CRDs.
	server.Refuse(forbidAll)
	server.Unserve("kafkas")
	if err := get("Cluster", "c"); !isTemporary(err) || apierrors.IsForbidden(err) {
		t.Errorf("forbidden too early: %v", err)
	}
	server.Refuse(notReady)
	if err := get("Kafka", "k"); !isTemporary(err) {
		t.Errorf("a kind not listed too early: %v", err)
	}

	server.Refuse(allowAll)
	server.Serve(chains.Kinds()["Kafka"])
	for kind, name := range map[string]string{"Cluster": "c", "Kafka": "k"} {
		if err := get(kind, name); err != nil {
			t.Errorf("%s, once it is up: %v", kind, err)
		}
	}
}

// The API server becomes ready just after it forbids the read, so the read must be repeated.
func TestReads_RetriesForbiddenOnceReady(t *testing.T) {
	world := chains.Draw("Pod shop/p < Kafka k")
	server := serve(t, world)
	up := false
	server.Refuse(func(path string) *apierrors.StatusError {
		switch path {
		case "/readyz":
			up = true
		case apiserver.Path(world.Find("Kafka", "k")):
			if !up {
				return forbidden
			}
		}
		return nil
	})
	reader := newReader(t, server, cluster.Options{})
	resolvesTo := refOf(world.Find("Kafka", "k"))
	if found, err := reader.Begin("shop").Get(t.Context(), resolvesTo); err != nil || found.Name != "k" {
		t.Errorf("got %v, %v", found, err)
	}
}

var forbidden = apierrors.NewForbidden(schema.GroupResource{}, "x", errors.New("no role"))

// forbidAll forbids every request, including /readyz.
func forbidAll(string) *apierrors.StatusError { return forbidden }

func allowAll(string) *apierrors.StatusError { return nil }

func notReady(path string) *apierrors.StatusError {
	if path == "/readyz" {
		return apierrors.NewInternalError(errors.New("not ready"))
	}
	return nil
}
