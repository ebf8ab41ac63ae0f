package e2e_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

// webhookClient calls the server over a single HTTP/2 connection, as the API server does.
var webhookClient *http.Client

func newWebhookClient() *http.Client {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cp.CA().CertPEM())
	return &http.Client{Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, GetClientCertificate: clientCertificate, MinVersion: tls.VersionTLS12}, ForceAttemptHTTP2: true,
	}}
}

func clientCertificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	pair, err := cp.CA().IssueClient("test")
	if err != nil {
		return nil, err
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	return &certificate, err
}

// reviewOf returns the AdmissionReview that the API server would send for creating the Pod.
func reviewOf(t testing.TB, pod *corev1.Pod) []byte {
	t.Helper()
	object, err := json.Marshal(pod)
	if err != nil {
		t.Fatal(err)
	}
	body, err := json.Marshal(admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview"},
		Request: &admissionv1.AdmissionRequest{
			UID: "e2e", Operation: admissionv1.Create, Namespace: pod.Namespace, Name: pod.Name,
			Kind:     metav1.GroupVersionKind{Version: "v1", Kind: "Pod"},
			Resource: metav1.GroupVersionResource{Version: "v1", Resource: "pods"},
			UserInfo: authenticationv1.UserInfo{Username: "tenant", Groups: []string{"system:authenticated"}},
			Object:   runtime.RawExtension{Raw: object},
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	return body
}

// post sends a review directly to the server.
func post(t testing.TB, url string, body []byte) *admissionv1.AdmissionResponse {
	t.Helper()
	answer, err := sendReview(url, body)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

// sendReview is like post but returns an error, so goroutines can call it. A response with a retry
// delay is an error, because it would block the workers of controllers.
func sendReview(url string, body []byte) (*admissionv1.AdmissionResponse, error) {
	answer, err := webhookClient.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	switch {
	case err != nil:
		return nil, err
	case answer.StatusCode != http.StatusOK:
		return nil, fmt.Errorf("the server answers %s: %s", answer.Status, text)
	case answer.Header.Get("Retry-After") != "" || bytes.Contains(text, []byte("retryAfterSeconds")):
		return nil, fmt.Errorf("the response has a retry delay: %s", text)
	}
	var out admissionv1.AdmissionReview
	if err := json.Unmarshal(text, &out); err != nil {
		return nil, fmt.Errorf("read the server's answer %s: %w", text, err)
	}
	if out.Response == nil {
		return nil, fmt.Errorf("the AdmissionReview has no response: %s", text)
	}
	return out.Response, nil
}
