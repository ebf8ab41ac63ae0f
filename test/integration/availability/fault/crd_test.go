package fault_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The AffinityClass CRD is deleted and restored. Both a running replica and one that starts in
// between must stay alive and recover without a restart.
func TestCRD_AffinityClassDeletedAndRestored(t *testing.T) {
	running := startReplica(t, "running", platform.Options{})
	running.requireNoRestart(t)
	namespace := createGovernedNamespace(t, "definitions")
	a := createApp(t, namespace, "app")
	for _, q := range []podKind{good, bad} {
		harness.Eventually(t, func() error { return checkVerdict(t, running, a, q, 0, 403) })
	}

	deleteCRD(t, classCRD)
	t.Cleanup(func() { applyCRD(t, classCRD); applyCRD(t, releaseCRD) })
	gone := startLoad(t, reviewSender(running.URL, a))
	gone.waitForMore(t, 5, good, denied(http.StatusServiceUnavailable))
	gone.waitForMore(t, 5, bad, denied(http.StatusServiceUnavailable))
	gone.stop()
	if n := gone.count(bad, admitted); n > 0 {
		t.Errorf("%d violating Pods were admitted while the CRD was missing", n)
	}

	waiting, process := prepareReplica(t, "waiting", platform.Options{})
	process.Ready = controlplane.HTTPReady(waiting.Probes+"/healthz", cp.CA())
	objects.Must(t, cp.Run(t.Context(), process))
	waiting.requireNoRestart(t)
	waiting.waitForLog(t, 0, "waiting for a kind to be served")
	waiting.waitForReadyz(t, http.StatusInternalServerError, "[-]classes failed", "[+]releases ok")
	for _, q := range []podKind{good, bad} {
		if got := reviewPod(t, waiting.URL, a.pod(q)); got.Allowed {
			t.Errorf("a replica that is not ready admitted a %s Pod", q)
		}
	}

	applyCRD(t, classCRD)
	mustCreate(t, newClass("dc1"), newClass("dc2"))
	waiting.waitForReadyz(t, http.StatusOK, "[+]classes ok")
	for _, s := range []server{running, waiting, mainServer()} {
		back := startLoad(t, reviewSender(s.URL, a))
		back.waitUntilHealthy(t)
		back.stop()
		// Pods get 409 until their class is recreated.
		back.checkInvariants(t, denied(http.StatusConflict), denied(http.StatusServiceUnavailable))
	}
}

// Until Flux is installed, no class applies and no Pod is blocked.
func TestCRD_HelmReleaseInstalledLater(t *testing.T) {
	deleteCRD(t, releaseCRD)
	t.Cleanup(func() { applyCRD(t, releaseCRD) })
	early := startReplica(t, "early", platform.Options{})
	early.requireNoRestart(t)
	early.waitForReadyz(t, http.StatusOK, "[+]releases ok")
	namespace := createGovernedNamespace(t, "no-flux")
	a := app{namespace: namespace, name: "app", class: "dc1"}
	a = a.withNewReplicaSet(t, "app")
	for _, q := range []podKind{good, bad} {
		harness.Eventually(t, func() error { return checkResponse(reviewPod(t, early.URL, a.pod(q)), 0, "NoRelease") })
	}

	applyCRD(t, releaseCRD)
	mustCreate(t, a.release())
	l := startLoad(t, reviewSender(early.URL, a), reviewSender(installed.URL, a))
	l.waitUntilHealthy(t)
	l.stop()
	l.checkInvariants(t, denied(http.StatusServiceUnavailable))
	// The watch replaces the live reads.
	early.waitUntilCached(t, a)
}

func checkVerdict(t *testing.T, s server, a app, q podKind, ifGood, ifBad int32) error {
	if q == good {
		return checkResponse(reviewPod(t, s.URL, a.pod(q)), ifGood, "ContractKept")
	}
	return checkResponse(reviewPod(t, s.URL, a.pod(q)), ifBad, "ContractBroken "+a.class)
}

// waitForReadyz waits until /readyz?verbose returns the code and contains all texts.
func (s server) waitForReadyz(t *testing.T, code int, texts ...string) {
	t.Helper()
	harness.Eventually(t, func() error {
		got, message := s.probe(t, "/readyz?verbose")
		for _, text := range texts {
			if got != code || !strings.Contains(message, text) {
				return fmt.Errorf("/readyz answers %d %s, want %d with %s", got, message, code, text)
			}
		}
		return nil
	})
}

const (
	classCRD   = "affinityclasses.cozystack.io"
	releaseCRD = "helmreleases.helm.toolkit.fluxcd.io"
)

func newCRD() *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetAPIVersion("apiextensions.k8s.io/v1")
	object.SetKind("CustomResourceDefinition")
	return object
}

// deleteCRD deletes a CRD and waits until it is gone.
func deleteCRD(t *testing.T, name string) {
	t.Helper()
	object := newCRD()
	object.SetName(name)
	objects.Must(t, installed.Client.Delete(t.Context(), object))
	if name == classCRD {
		removeClassFinalizers(t)
	}
	harness.Eventually(t, func() error {
		err := installed.Client.Get(t.Context(), client.ObjectKey{Name: name}, newCRD())
		if !apierrors.IsNotFound(err) {
			return fmt.Errorf("CRD %s still exists: %v", name, err)
		}
		return nil
	})
}

// removeClassFinalizers removes the in-use finalizers, which would block the deletion of the CRD.
func removeClassFinalizers(t *testing.T) {
	t.Helper()
	harness.Eventually(t, func() error {
		var all v1alpha1.AffinityClassList
		if err := installed.Client.List(t.Context(), &all); err != nil {
			return client.IgnoreNotFound(err)
		}
		for i := range all.Items {
			patch := client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`))
			if err := installed.Client.Patch(t.Context(), &all.Items[i], patch); client.IgnoreNotFound(err) != nil {
				return err
			}
		}
		if len(all.Items) > 0 {
			return fmt.Errorf("%d classes still exist", len(all.Items))
		}
		return nil
	})
}

// applyCRD applies one of the repository's CRDs and waits until it is established.
func applyCRD(t *testing.T, name string) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	for _, dir := range []string{"config/crd", "test/cluster/crd"} {
		manifests, err := platform.Manifests(dir)
		if err != nil {
			t.Fatal(err)
		}
		for _, object := range manifests {
			if object.GetName() == name {
				objects.Must(t, installed.Apply(ctx, object))
			}
		}
	}
	harness.Eventually(t, func() error {
		object := newCRD()
		if err := installed.Client.Get(ctx, client.ObjectKey{Name: name}, object); err != nil {
			return err
		}
		conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, condition := range conditions {
			if c := condition.(map[string]any); c["type"] == "Established" && c["status"] == string(metav1.ConditionTrue) {
				return nil
			}
		}
		return errors.New("the CRD is not established")
	})
}
