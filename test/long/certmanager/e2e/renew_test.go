package e2e_test

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"testing"
	"time"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	apiutil "github.com/cert-manager/cert-manager/pkg/api/util"
	certmanagerv1 "github.com/cert-manager/cert-manager/pkg/apis/certmanager/v1"
	cmmeta "github.com/cert-manager/cert-manager/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// renewLeaf renews the serving certificate and waits until the server uses it.
func (w *world) renewLeaf(t *testing.T, reviews *load) {
	t.Helper()
	began := time.Now()
	before := serialOf(t, w.secret(t, leafSecret).Data["tls.crt"])
	w.renew(t, name)
	var serial string
	harness.Eventually(t, func() error {
		if serial = serialOf(t, w.secret(t, leafSecret).Data["tls.crt"]); serial == before {
			return errors.New("the leaf has not been reissued")
		}
		return nil
	})
	issued := time.Since(began)
	harness.Eventually(t, func() error {
		if reviews.served(serial) == 0 {
			return errors.New("no connection was given the new leaf")
		}
		return nil
	})
	t.Logf("a new leaf was issued after %.1f s and served after %.1f s", issued.Seconds(), time.Since(began).Seconds())
}

// renewCA renews the CA and then the serving certificate, whose Secret is the source of the
// caBundle. The injector keeps the old CA in the bundle too.
func (w *world) renewCA(t *testing.T, reviews *load) {
	t.Helper()
	before := w.secret(t, caName)
	w.renew(t, caName)
	after := w.awaitOtherCA(t, before)
	if !bytes.Equal(after.Data["tls.key"], before.Data["tls.key"]) {
		t.Error("the key of the CA has changed: leaves signed before do not verify any more")
	}
	w.renewUntilSignedBy(t, reviews, after.Data["tls.crt"])
}

// loseCA deletes the CA and its key. The serving certificate's Secret has a copy of the old CA, so
// requests keep working. After the renewal they keep working because the injector keeps both CAs.
func (w *world) loseCA(t *testing.T, reviews *load) {
	t.Helper()
	before := w.secret(t, caName)
	if err := w.Client.Delete(t.Context(), before.DeepCopy()); err != nil {
		t.Fatal(err)
	}
	after := w.awaitOtherCA(t, before)
	if bytes.Equal(after.Data["tls.key"], before.Data["tls.key"]) {
		t.Fatal("the lost key is back")
	}
	w.renewUntilSignedBy(t, reviews, after.Data["tls.crt"])
}

// renewUntilSignedBy renews the serving certificate until this CA has signed it. cert-manager's
// cache may briefly hold the previous CA.
func (w *world) renewUntilSignedBy(t *testing.T, reviews *load, ca []byte) {
	t.Helper()
	for w.renewLeaf(t, reviews); !bytes.Equal(w.secret(t, leafSecret).Data["ca.crt"], ca); {
		w.renewLeaf(t, reviews)
	}
	w.awaitBundle(t, ca)
}

// awaitOtherCA waits until the CA certificate differs from before.
func (w *world) awaitOtherCA(t *testing.T, before *corev1.Secret) *corev1.Secret {
	t.Helper()
	after := &corev1.Secret{}
	harness.Eventually(t, func() error {
		if err := w.Client.Get(t.Context(), client.ObjectKeyFromObject(before), after); err != nil {
			return err
		}
		if bytes.Equal(after.Data["tls.crt"], before.Data["tls.crt"]) {
			return errors.New("the CA has not been reissued")
		}
		return nil
	})
	return after
}

// renew makes cert-manager reissue a Certificate, as `cmctl renew` does.
func (w *world) renew(t *testing.T, certificate string) {
	t.Helper()
	harness.Eventually(t, func() error {
		var found certmanagerv1.Certificate
		if err := w.Client.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: certificate}, &found); err != nil {
			return err
		}
		apiutil.SetCertificateCondition(&found, found.Generation, certmanagerv1.CertificateConditionIssuing,
			cmmeta.ConditionTrue, "ManuallyTriggered", "Certificate re-issuance manually triggered")
		return w.Client.Status().Update(t.Context(), &found)
	})
}

// bundles returns the caBundle of every webhook.
func (w *world) bundles(t *testing.T) [][]byte {
	t.Helper()
	var mutating admissionregistrationv1.MutatingWebhookConfiguration
	var validating admissionregistrationv1.ValidatingWebhookConfiguration
	for _, object := range []client.Object{&mutating, &validating} {
		if err := w.Client.Get(t.Context(), client.ObjectKey{Name: configurationName}, object); err != nil {
			t.Fatal(err)
		}
	}
	var found [][]byte
	for _, hook := range mutating.Webhooks {
		found = append(found, hook.ClientConfig.CABundle)
	}
	for _, hook := range validating.Webhooks {
		found = append(found, hook.ClientConfig.CABundle)
	}
	return found
}

func (w *world) awaitBundle(t *testing.T, ca []byte) {
	t.Helper()
	harness.Eventually(t, func() error {
		for i, bundle := range w.bundles(t) {
			if !bytes.Contains(bundle, bytes.TrimSpace(ca)) {
				return fmt.Errorf("webhook %d does not have the CA", i)
			}
		}
		return nil
	})
}

func serialOf(t *testing.T, text []byte) string {
	t.Helper()
	block, _ := pem.Decode(text)
	if block == nil {
		t.Fatal("no certificate in PEM")
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	return leaf.SerialNumber.String()
}
