package envtest

import (
	"encoding/json"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	registration "k8s.io/api/admissionregistration/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// recordingWebhook is a stand-in for the server that records the path of each admission request.
type recordingWebhook struct {
	mu    sync.Mutex
	paths []string
}

// take returns the recorded paths and clears them.
func (s *recordingWebhook) take() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	paths := s.paths
	s.paths = nil
	return paths
}

// ServeHTTP admits every request.
func (s *recordingWebhook) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil || review.Request == nil {
		http.Error(w, "no review", http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	s.paths = append(s.paths, r.URL.Path)
	s.mu.Unlock()
	review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true}
	review.Request = nil
	if err := json.NewEncoder(w).Encode(review); err != nil {
		panic(err)
	}
}

// installRecordingWebhook installs the chart's webhook configurations, pointed at a
// recordingWebhook, and lets all users create Pods. Only labels govern a namespace, unless helmArgs change that.
func installRecordingWebhook(t *testing.T, c client.Client, helmArgs ...string) *recordingWebhook {
	t.Helper()
	s := &recordingWebhook{}
	web := httptest.NewTLSServer(s)
	t.Cleanup(web.Close)
	bundle := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
	createForTest(t, c, &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: "scope-pods"},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"pods"}, Verbs: []string{"create"}}},
	})
	createForTest(t, c, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "scope-pods"},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "scope-pods"},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: "system:authenticated"}},
	})
	helmArgs = append([]string{"--set=" + platform.LabelledOnly}, helmArgs...)
	stream := renderChart(t, append(helmArgs, "--namespace", releaseNamespace, "--set", "platformNamespaces.labelKey="+platformLabel,
		"--show-only", "templates/webhook/mutating.yaml", "--show-only", "templates/webhook/validating.yaml")...)
	all, err := decodeObjects(stream)
	if err != nil {
		t.Fatal(err)
	}
	for _, o := range all {
		var mutating registration.MutatingWebhookConfiguration
		var validating registration.ValidatingWebhookConfiguration
		switch o.GetKind() {
		case "MutatingWebhookConfiguration":
			convertObject(t, o.Object, &mutating)
			for i := range mutating.Webhooks {
				redirectWebhook(&mutating.Webhooks[i].ClientConfig, web.URL, bundle)
			}
			createForTest(t, c, &mutating)
		case "ValidatingWebhookConfiguration":
			convertObject(t, o.Object, &validating)
			for i := range validating.Webhooks {
				redirectWebhook(&validating.Webhooks[i].ClientConfig, web.URL, bundle)
			}
			createForTest(t, c, &validating)
		}
	}
	waitForWebhooks(t, c, s)
	return s
}

func convertObject(t *testing.T, from map[string]any, to any) {
	t.Helper()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(from, to, true); err != nil {
		t.Fatal(err)
	}
}

func redirectWebhook(config *registration.WebhookClientConfig, host string, bundle []byte) {
	url := host + *config.Service.Path
	*config = registration.WebhookClientConfig{URL: &url, CABundle: bundle}
}

// waitForWebhooks waits until the API server calls both webhooks.
func waitForWebhooks(t *testing.T, c client.Client, s *recordingWebhook) {
	t.Helper()
	ensureNamespace(t, c, "scope-probe", map[string]string{enforce: "deny"})
	harness.Holds(t, "the webhooks are called", func() bool {
		s.take()
		if err := c.Create(t.Context(), newPod("scope-probe", false), client.DryRunAll); err != nil {
			t.Fatal(err)
		}
		return slices.Equal(s.take(), []string{mutate, validate})
	})
}
