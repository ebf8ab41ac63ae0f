package webhook_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook"
)

// Memory is reserved for the bytes that have arrived, not for the Content-Length. Here the stalled
// clients announce twice the memory limit, and stay connected until the test ends.
func TestLimits_StalledClientsBlockNoOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newServer(releaseInDC1)
		h := webhook.ValidatePod(s.config, policy.Deny)
		for range 2 * s.config.Limits.InFlight / s.config.Limits.Body {
			body, client := io.Pipe()
			defer client.Close()
			r := httptest.NewRequest(http.MethodPost, "/", io.MultiReader(strings.NewReader("{"), body))
			r.ContentLength = s.config.Limits.Body
			r.Header.Set("Content-Type", "application/json")
			go h.ServeHTTP(httptest.NewRecorder(), r)
		}
		synctest.Wait()
		large := withSpec(compliantPod(), `"hostname":"`+strings.Repeat("x", 1<<20)+`"`)
		for _, body := range []string{compliantPod(), large} {
			start := time.Now() // the fake clock advances only if the request has to wait
			if got := decodeResponse(t, post(t, h, body)); !got.Allowed || time.Since(start) > 0 {
				t.Errorf("a request of %d bytes got %+v after %s", len(body), got.Result, time.Since(start))
			}
		}
	})
}

// One tenant's large requests that wait for slow owner lookups must block neither small requests
// nor other tenants' large ones.
func TestLimits_LargeRequestsOfOneTenantBlockNoOther(t *testing.T) {
	for name, field := range map[string]string{
		"many elements": `"overhead":[` + strings.Repeat("{},", 100_000) + "{}]",
		"many bytes":    `"hostname":"` + strings.Repeat("x", 6<<20) + `"`,
	} {
		t.Run(name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { checkOthersAreNotBlocked(t, field) }) })
	}
}

func checkOthersAreNotBlocked(t *testing.T, field string) {
	leave := make(chan struct{})
	s := newServer(func(ref lineage.Ref) (*lineage.Object, error) {
		if ref.Name == "slow" {
			<-leave
		}
		return releaseInDC1(ref)
	})
	s.config.Load = webhook.NewLoad(s.config.Limits)
	h := webhook.ValidatePod(s.config, policy.Deny)
	large := strings.Replace(fmt.Sprintf(podReview, "", ","+field), `"name":"db"`, `"name":"slow"`, 1)
	var all sync.WaitGroup
	for range 30 {
		all.Go(func() { post(t, h, large) })
	}
	time.Sleep(s.config.Limits.Deadline * 5 / 6) // until the partly read requests have given up
	others := strings.NewReplacer(`"namespace":"shop"`, `"namespace":"bank"`, `"name":"slow"`, `"name":"db"`,
		`"containers"`, `"nodeSelector":{"zone":"dc1"},"containers"`).Replace(large)
	for whose, body := range map[string]string{"a small one": compliantPod(), "another tenant's": others} {
		if got := decodeResponse(t, post(t, h, body)); !got.Allowed {
			t.Errorf("%s: %+v", whose, got.Result)
		}
	}
	close(leave)
	all.Wait()
}
