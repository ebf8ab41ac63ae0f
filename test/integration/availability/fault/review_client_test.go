package fault_test

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"net/http"
	"sync"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
)

const validatePath, mutatePath = "/validate-pod", "/mutate-pod"

// reviewClient calls replicas over HTTP/1.1, as the API server calls a Service.
var reviewClient = sync.OnceValue(func() *http.Client {
	return &http.Client{Timeout: 20 * time.Second, Transport: newTransport()}
})

func newTransport() *http.Transport {
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(cp.CA().CertPEM())
	return &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, MaxIdleConnsPerHost: 25,
	}
}

// newReview returns the AdmissionReview that the API server would send for a new Pod.
func newReview(pod *corev1.Pod) *admissionv1.AdmissionReview {
	object, err := json.Marshal(pod)
	if err != nil {
		panic(err) // API types always marshal.
	}
	return &admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview"},
		Request: &admissionv1.AdmissionRequest{
			UID: "fault", Operation: admissionv1.Create, Namespace: pod.Namespace, Name: pod.Name,
			Kind:     metav1.GroupVersionKind{Version: "v1", Kind: "Pod"},
			Resource: metav1.GroupVersionResource{Version: "v1", Resource: "pods"},
			UserInfo: authenticationv1.UserInfo{Username: "tenant", Groups: []string{"system:authenticated"}},
			Object:   runtime.RawExtension{Raw: object},
		},
	}
}

func encodeReview(pod *corev1.Pod) []byte {
	body, err := json.Marshal(newReview(pod))
	if err != nil {
		panic(err) // API types always marshal.
	}
	return body
}

// reply is an HTTP response and the AdmissionResponse in it, if there is one.
type reply struct {
	status int
	body   string
	*admissionv1.AdmissionResponse
}

func (r reply) outcome() outcome {
	switch {
	case r.AdmissionResponse == nil:
		return noResponse
	case r.Allowed:
		return admitted
	}
	return denied(r.Result.Code)
}

// post sends a request body directly to a replica.
func post(ctx context.Context, url, media string, body []byte) (reply, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return reply{}, err
	}
	request.Header.Set("Content-Type", media)
	response, err := reviewClient().Do(request)
	if err != nil {
		return reply{}, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	got := reply{status: response.StatusCode, body: string(text)}
	if err != nil || response.StatusCode != http.StatusOK {
		return got, err
	}
	var review admissionv1.AdmissionReview
	err = json.Unmarshal(text, &review)
	got.AdmissionResponse = review.Response
	return got, err
}

// reviewPod sends a Pod to a replica's validating webhook. A transport error fails the test.
func reviewPod(t *testing.T, url string, pod *corev1.Pod) reply {
	t.Helper()
	got, err := post(t.Context(), url+validatePath, "application/json", encodeReview(pod))
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// reviewSender sends reviews of an app's Pods directly to a replica, bypassing the API server.
func reviewSender(url string, a app) podSender {
	bodies := map[podKind][]byte{good: encodeReview(a.pod(good)), bad: encodeReview(a.pod(bad))}
	return func(ctx context.Context, q podKind) (outcome, string) {
		got, err := post(ctx, url+validatePath, "application/json", bodies[q])
		if err != nil {
			return noResponse, err.Error()
		}
		return got.outcome(), got.body
	}
}
