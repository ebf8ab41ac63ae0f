package fault_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// A malformed request is never admitted and does not disturb other requests.
func TestRequest_Malformed(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	namespace := createGovernedNamespace(t, "malformed")
	a := createApp(t, namespace, "app")
	valid := startLoad(t, reviewSender(s.URL, a))
	valid.waitUntilHealthy(t)
	kind := func(group, kind, resource string) func(*admissionv1.AdmissionReview) {
		return func(r *admissionv1.AdmissionReview) {
			r.Request.Kind = metav1.GroupVersionKind{Group: group, Version: "v1", Kind: kind}
			r.Request.Resource = metav1.GroupVersionResource{Group: group, Version: "v1", Resource: resource}
		}
	}
	const json = "application/json"
	before := s.scrape(t)
	cases := []struct {
		name   string
		media  string
		body   []byte
		status int   // HTTP status
		code   int32 // status code in the AdmissionReview; 0 if the response is not one
	}{
		{"not JSON", json, []byte("hello"), 400, 0},
		{"an empty body", json, nil, 400, 0},
		{"an array", json, []byte("[]"), 400, 0},
		{"an empty object", json, []byte("{}"), 400, 0},
		{"cut off after its uid", json, encodeReview(a.pod(good))[:200], 200, 400},
		{"a review without a request", json, []byte(`{"apiVersion":"admission.k8s.io/v1","kind":"AdmissionReview"}`), 400, 0},
		{"a review without a uid", json, modifiedReview(a, func(r *admissionv1.AdmissionReview) { r.Request.UID = "" }), 400, 0},
		{"v1beta1", json, modifiedReview(a, func(r *admissionv1.AdmissionReview) { r.APIVersion = "admission.k8s.io/v1beta1" }), 400, 0},
		{"deeply nested", json, []byte(strings.Repeat(`{"request":`, 100_000)), 400, 0},
		{"an unknown kind", json, modifiedReview(a, kind("example.org", "Ghost", "ghosts")), 200, 400},
		{"a kind that this path does not handle", json, modifiedReview(a, kind("apps", "Deployment", "deployments")), 200, 400},
		{"a subresource", json, modifiedReview(a, func(r *admissionv1.AdmissionReview) { r.Request.SubResource = "status" }), 200, 400},
		{"an update", json, modifiedReview(a, func(r *admissionv1.AdmissionReview) { r.Request.Operation = admissionv1.Update }), 200, 400},
		{"no object", json, modifiedReview(a, func(r *admissionv1.AdmissionReview) { r.Request.Object.Raw = []byte("null") }), 200, 400},
		{"an object of another shape", json, modifiedReview(a, func(r *admissionv1.AdmissionReview) {
			r.Request.Object.Raw = []byte(`{"metadata":{"labels":[]},"spec":7}`)
		}), 200, 400},
		{"a duplicate key", json, []byte(strings.Replace(string(encodeReview(a.pod(good))), `"spec":{`, `"spec":{"nodeSelector":{},`, 1)), 200, 400},
		{"YAML", "application/yaml", encodeReview(a.pod(good)), 415, 0},
		{"protobuf", "application/vnd.kubernetes.protobuf", encodeReview(a.pod(good)), 415, 0},
		{"no content type", "", encodeReview(a.pod(good)), 415, 0},
		{"an invalid content type", "application/;json", encodeReview(a.pod(good)), 415, 0},
	}
	for _, path := range []string{validatePath, mutatePath} {
		for _, test := range cases {
			got, err := post(t.Context(), s.URL+path, test.media, test.body)
			if err != nil {
				t.Errorf("%s to %s: %v", test.name, path, err)
				continue
			}
			answered := int32(0)
			if got.AdmissionResponse != nil && !got.Allowed {
				answered = got.Result.Code
			}
			if got.status != test.status || answered != test.code || got.AdmissionResponse != nil && got.Allowed {
				t.Errorf("%s to %s: got %d %s, want %d and code %d", test.name, path, got.status, got.body, test.status, test.code)
			}
		}
	}
	failures := increase(before, s.scrape(t), `affinity_review_failed_total{why="malformed"}`)
	if want := float64(2 * len(cases)); failures != want {
		t.Errorf("%v malformed requests were counted, want %v", failures, want)
	}
	valid.waitUntilHealthy(t)
	valid.stop()
	valid.checkInvariants(t)
}

// modifiedReview returns the encoded review of a good Pod after applying a change to it.
func modifiedReview(a app, by func(*admissionv1.AdmissionReview)) []byte {
	review := newReview(a.pod(good))
	by(review)
	body, err := json.Marshal(review)
	if err != nil {
		panic(err) // API types always marshal.
	}
	return body
}

const mebi = 1 << 20

// Valid reviews are padded with an environment variable. Those up to the size limit are
// evaluated, and larger ones get 413.
func TestRequest_BodySizeLimit(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	a := createApp(t, createGovernedNamespace(t, "large"), "app")
	before := s.scrape(t)
	for _, test := range []struct {
		name   string
		size   int
		q      podKind
		status int
		want   outcome
	}{
		{"19 MiB, good", 19 * mebi, good, 200, admitted},
		{"19 MiB, bad", 19 * mebi, bad, 200, denied(http.StatusForbidden)},
		{"a byte more", 19*mebi + 1, good, 200, denied(http.StatusRequestEntityTooLarge)},
		{"20 MiB", 20 * mebi, good, 200, denied(http.StatusRequestEntityTooLarge)},
		{"100 MiB", 100 * mebi, bad, 200, denied(http.StatusRequestEntityTooLarge)},
	} {
		got, err := post(t.Context(), s.URL+validatePath, "application/json", reviewOfSize(t, a.pod(test.q), test.size))
		if err != nil {
			t.Errorf("%s: %v", test.name, err)
			continue
		}
		if got.status != test.status || got.outcome() != test.want {
			t.Errorf("%s: got %d, %s: %.300s", test.name, got.status, got.outcome(), got.body)
		}
	}
	if n := increase(before, s.scrape(t), `affinity_review_failed_total{why="too-large"}`); n != 3 {
		t.Errorf("%v requests were counted as too large, want 3", n)
	}
	// Large Pods also work through the API server.
	for q, want := range map[podKind]outcome{good: admitted, bad: denied(http.StatusForbidden)} {
		pod := a.pod(q)
		padPod(pod, mebi)
		if got, message := createPod(t.Context(), pod); got != want {
			t.Errorf("a %s Pod of 1 MiB was %s: %.300s", q, got, message)
		}
	}
	t.Logf("resident memory: %.0f MiB", s.residentMiB(t))
}

// reviewOfSize returns an encoded review of the Pod that is exactly size bytes long.
func reviewOfSize(t *testing.T, pod *corev1.Pod, size int) []byte {
	t.Helper()
	padPod(pod, 1)
	padPod(pod, 1+size-len(encodeReview(pod)))
	body := encodeReview(pod)
	if len(body) != size {
		t.Fatalf("made a review of %d bytes, want %d", len(body), size)
	}
	return body
}

func padPod(pod *corev1.Pod, bytes int) {
	pod.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "LARGE", Value: strings.Repeat("x", bytes)}}
}

// The API server accepts requests of up to 3 MiB, enough for a million empty list elements. The
// cases here are smaller, because the API server alone could exceed createPod's timeout on the
// largest. The unit tests of package webhook send those directly to the handlers.
func TestRequest_PodWithTooManyElements(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	a := createApp(t, createGovernedNamespace(t, "elements"), "app")
	before, memoryBefore := s.scrape(t), s.residentMiB(t)
	var got []float64
	for _, test := range []struct {
		name    string
		write   func(*corev1.Pod)
		want    outcome
		message string
	}{
		{"1,500,000 empty tolerations", func(p *corev1.Pod) { p.Spec.Tolerations = make([]corev1.Toleration, 1_500_000) },
			apiServerError, "limit is 3145728"},
		{"140,000 tolerations", func(p *corev1.Pod) {
			p.Spec.Tolerations = slices.Repeat([]corev1.Toleration{{Operator: "Exists"}}, 140_000)
		},
			denied(http.StatusRequestEntityTooLarge), "spec.tolerations["},
		{"200,000 empty terms", func(p *corev1.Pod) { p.Spec.Affinity = requiredNodeAffinity(make([]corev1.NodeSelectorTerm, 200_000)) },
			denied(http.StatusRequestEntityTooLarge), "nodeSelectorTerms["},
		{"50,000 owners", func(p *corev1.Pod) {
			for i := range 50_000 {
				p.OwnerReferences = append(p.OwnerReferences, ownerRef("v1", "A", "a", types.UID(strconv.Itoa(i))))
			}
		}, denied(http.StatusRequestEntityTooLarge), "metadata.ownerReferences["},
	} {
		pod := a.pod(good)
		test.write(pod)
		what, message := createPod(t.Context(), pod)
		if what != test.want || !strings.Contains(message, test.message) {
			t.Errorf("%s: %s: %.400s", test.name, what, message)
		}
		t.Logf("%s: %s: %.250s", test.name, what, message)
		got = append(got, s.residentMiB(t))
	}
	if n := increase(before, s.scrape(t), `affinity_review_failed_total{why="too-large"}`); n != 3 {
		t.Errorf("%v reviews were counted as too large, want 3", n)
	}
	t.Logf("resident memory: %.0f MiB before, %.0f MiB after each request", memoryBefore, got)
	if most := memoryBefore + 128; got[len(got)-1] > most {
		t.Errorf("the server uses %.0f MiB, want at most %.0f", got[len(got)-1], most)
	}
}

func requiredNodeAffinity(terms []corev1.NodeSelectorTerm) *corev1.Affinity {
	return &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms},
	}}
}
