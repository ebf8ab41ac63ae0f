package fault_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/harness"
)

// failResource makes all requests for one resource fail with 503.
func (f *apiProxy) failResource(resource string) {
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path+"/", "/"+resource+"/") {
			return false
		}
		writeStatus(w, http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable)
		return true
	})
}

// affinity_watch_age_seconds must single out the resource whose watch has stopped.
func TestWatch_StoppedWatchShowsInMetrics(t *testing.T) {
	t.Parallel()
	f := newAPIProxy(t)
	s := startReplica(t, "stopped", f.options(t))
	resources := []string{"affinityclasses", "affinityexemptions", "tenants", "namespaces", "helmreleases"}
	older := func(than, resource string) error {
		series := s.scrape(t)
		age := func(of string) float64 { return series[fmt.Sprintf(`affinity_watch_age_seconds{resource=%q}`, of)] }
		if age(resource) <= age(than) || age(than) == 0 {
			return fmt.Errorf("%s are %v s old, and %s %v s", resource, age(resource), than, age(than))
		}
		return nil
	}
	for i, resource := range resources {
		f.failResource(resource)
		f.CloseClientConnections()
		for _, other := range append(resources[:i:i], resources[i+1:]...) { // This includes the previous resource, which must recover.
			harness.Eventually(t, func() error { return older(other, resource) })
		}
	}
}

// A restarted replica keeps its address, so it can get requests before it is ready. It must not
// treat unread Tenants as an absent fence.
func TestStartup_UnreadTenantsKeepTheFenceClosed(t *testing.T) {
	t.Parallel()
	t.Run("Tenants are unavailable", func(t *testing.T) { testWithoutTenants(t, "unread", func(f *apiProxy) { f.failResource("tenants") }) })
	t.Run("the API server is starting", func(t *testing.T) { testWithoutTenants(t, "unserved", (*apiProxy).simulateStartup) })
}

// simulateStartup imitates an API server that is not ready and does not serve Tenants yet.
func (f *apiProxy) simulateStartup() {
	f.intercept(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/readyz":
			writeStatus(w, http.StatusInternalServerError, metav1.StatusReasonInternalError)
		case r.URL.Path == "/apis":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"kind":"APIGroupList","apiVersion":"v1","groups":[]}`)
		case strings.HasPrefix(r.URL.Path, "/apis/apps.cozystack.io"):
			http.NotFound(w, r)
		default:
			return false
		}
		return true
	})
}

func testWithoutTenants(t *testing.T, name string, hide func(*apiProxy)) {
	t.Helper()
	space := "tenant-" + createTenant(t, name, "dc1").Name // Only its name links the namespace to the Tenant.
	f := newAPIProxy(t)
	hide(f)
	s, process := prepareReplica(t, name, f.options(t))
	process.Ready = controlplane.HTTPReady(s.Probes+"/readyz?exclude=classes", cp.CA())
	must(t, func() error { return cp.Run(t.Context(), process) })
	stray := newPod(space, "stray-")
	if err := checkResponse(reviewPod(t, s.URL, stray), http.StatusServiceUnavailable, "could not be read now"); err != nil {
		t.Error(err)
	}
	f.intercept(nil)
	harness.Eventually(t, func() error { return checkResponse(reviewPod(t, s.URL, stray), http.StatusForbidden, "may leave") })
}
