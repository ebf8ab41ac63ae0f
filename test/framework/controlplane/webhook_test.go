package controlplane_test

import (
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	registrationv1 "k8s.io/api/admissionregistration/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

func TestAPIServer_CallsWebhookOnLoopback(t *testing.T) {
	cp := controlplane.ForTest(t, controlplane.Options{Components: controlplane.APIOnly()})
	admin, err := cp.Client()
	if err != nil {
		t.Fatal(err)
	}
	create(t, admin, webhookConfiguration(startDenyingWebhook(t, cp), cp.CA().CertPEM()))
	harness.Eventually(t, func() error {
		err := admin.Create(t.Context(), &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: "default", GenerateName: "any-"}})
		if err == nil {
			return errors.New("the ConfigMap was admitted") // The API server has not seen the webhook yet.
		}
		if !strings.Contains(err.Error(), "not today") {
			return fmt.Errorf("the error lacks the webhook's message: %w", err)
		}
		return nil
	})
}

// startDenyingWebhook starts a webhook that denies every request, and returns its URL.
func startDenyingWebhook(t *testing.T, cp *controlplane.ControlPlane) string {
	t.Helper()
	pair, err := cp.CA().IssueServing("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	server := httptest.NewUnstartedServer(http.HandlerFunc(denyAll))
	server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}}
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.URL
}

func denyAll(writer http.ResponseWriter, request *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(request.Body).Decode(&review); err != nil {
		http.Error(writer, err.Error(), http.StatusBadRequest)
		return
	}
	review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Result: &metav1.Status{Message: "not today"}}
	_ = json.NewEncoder(writer).Encode(review) // The test fails if the response is lost.
}

func webhookConfiguration(url string, bundle []byte) *registrationv1.ValidatingWebhookConfiguration {
	effects := registrationv1.SideEffectClassNone
	return &registrationv1.ValidatingWebhookConfiguration{
		ObjectMeta: metav1.ObjectMeta{Name: "refusal"},
		Webhooks: []registrationv1.ValidatingWebhook{{
			Name:                    "refusal.example.com",
			ClientConfig:            registrationv1.WebhookClientConfig{URL: &url, CABundle: bundle},
			AdmissionReviewVersions: []string{"v1"},
			SideEffects:             &effects,
			Rules: []registrationv1.RuleWithOperations{{
				Operations: []registrationv1.OperationType{registrationv1.Create},
				Rule:       registrationv1.Rule{APIGroups: []string{""}, APIVersions: []string{"v1"}, Resources: []string{"configmaps"}},
			}},
		}},
	}
}
