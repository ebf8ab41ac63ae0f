package e2e_test

import (
	"bytes"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	shop = "shop"
	zone = "topology.kubernetes.io/zone"

	leafSecret = name + "-tls"
	caName     = name + "-ca" // of the Certificate and of its Secret
)

func TestCertManager_IssuesInjectsAndRenewsUnderLoad(t *testing.T) {
	w := startWorld(t)
	chart := newHelm(t, w.cp)
	began := time.Now()
	chart.install(t)
	t.Logf("issued and injected, and found ready by Helm, after %.1f s", time.Since(began).Seconds())
	ca := w.secret(t, caName).Data["tls.crt"]
	w.awaitBundle(t, ca)
	reviews := &load{world: w, address: w.runServer(t)}
	w.createApplication(t)

	stop := reviews.run(t.Context())
	defer stop()
	t.Run("the leaf is renewed three times, and the CA stays", func(t *testing.T) {
		for range 3 {
			w.renewLeaf(t, reviews)
		}
		if !bytes.Equal(w.secret(t, caName).Data["tls.crt"], ca) {
			t.Error("the renewal of a leaf has changed the CA")
		}
		for _, bundle := range w.bundles(t) {
			if !bytes.Equal(bundle, ca) {
				t.Error("the renewal of a leaf has changed a caBundle")
			}
		}
	})
	t.Run("the CA is renewed, and old and new serving certificates verify", func(t *testing.T) {
		w.renewCA(t, reviews)
	})
	t.Run("a CA whose key is lost is replaced", func(t *testing.T) {
		w.loseCA(t, reviews)
	})
	t.Run("two upgrades leave the injected CA alone", func(t *testing.T) {
		bundle := w.bundles(t)[0]
		for range 2 {
			chart.upgrade(t)
			for _, now := range w.bundles(t) {
				if !bytes.Equal(now, bundle) {
					t.Error("helm upgrade has changed a caBundle")
				}
			}
		}
	})
	stop()
	reviews.report(t)
	w.checkUninstall(t, chart)
}

// checkUninstall uninstalls the release and checks that the class remains but is no longer
// enforced.
func (w *world) checkUninstall(t *testing.T, chart *helm) {
	t.Helper()
	chart.uninstall(t)
	if err := w.Client.Get(t.Context(), client.ObjectKey{Name: "dc1"}, &v1alpha1.AffinityClass{}); err != nil {
		t.Errorf("uninstalling deleted the class: %v", err)
	}
	harness.Eventually(t, func() error { return w.Client.Create(t.Context(), badPod(), client.DryRunAll) })
	err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, &certmanagerv1.Certificate{})
	if !apierrors.IsNotFound(err) {
		t.Errorf("the Certificate still exists after uninstall: %v", err)
	}
}
