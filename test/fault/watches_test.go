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

// refuse has a resource not be there for a server, as where its API server is away.
func (f *front) refuse(resource string) {
	f.do(func(w http.ResponseWriter, r *http.Request) bool {
		if !strings.Contains(r.URL.Path+"/", "/"+resource+"/") {
			return false
		}
		turnAway(w, http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable)
		return true
	})
}

func TestAWatchOfThePolicyThatHasStoppedIsShown(t *testing.T) {
	f := newFront(t)
	s := replica(t, "stopped", f.options(t))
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
		f.refuse(resource)
		f.CloseClientConnections()
		for _, other := range append(resources[:i:i], resources[i+1:]...) { // the one before among them, which is back
			harness.Eventually(t, func() error { return older(other, resource) })
		}
	}
}

// A replica that is not ready may be asked all the same: one that was restarted keeps its address.
func TestAReplicaThatHasNotReadTheTenantsOpensNoFence(t *testing.T) {
	t.Run("they are not to be had", func(t *testing.T) { withoutTenants(t, "unread", func(f *front) { f.refuse("tenants") }) })
	t.Run("the API server is coming up", func(t *testing.T) { withoutTenants(t, "unserved", (*front).comeUp) })
}

// comeUp plays an API server that is not ready, and does not know of Tenants yet.
func (f *front) comeUp() {
	f.do(func(w http.ResponseWriter, r *http.Request) bool {
		switch {
		case r.URL.Path == "/readyz":
			turnAway(w, http.StatusInternalServerError, metav1.StatusReasonInternalError)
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

func withoutTenants(t *testing.T, name string, hide func(*front)) {
	t.Helper()
	space := "tenant-" + tenantOf(t, name, "dc1").Name // a tenant's by its name alone
	f := newFront(t)
	hide(f)
	s, process := another(t, name, f.options(t))
	process.Ready = controlplane.HTTPReady(s.Probes+"/readyz?exclude=classes", cp.CA())
	do(t, func() error { return cp.Run(t.Context(), process) })
	stray := podOf(space, "stray-")
	if err := wanted(judged(t, s.URL, stray), http.StatusServiceUnavailable, "could not be read now"); err != nil {
		t.Error(err)
	}
	f.do(nil)
	harness.Eventually(t, func() error { return wanted(judged(t, s.URL, stray), http.StatusForbidden, "may leave") })
}
