package fault_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/harness"
)

const expiryMetric = "affinity_certificate_expiry_seconds"

// An open connection outlives its certificate, so the test closes all connections. The API
// server then cannot call the webhook until the certificate is replaced.
func TestCertificate_ExpiresAndIsReloaded(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	known := createApp(t, createGovernedNamespace(t, "certificate"), "known")
	made := startLoad(t, createSender(known))
	made.waitUntilHealthy(t)

	must(t, func() error { return s.Issue(time.Now().Add(-time.Minute)) })
	t.Cleanup(func() { _ = s.Issue(time.Time{}) })
	reconnectUntil(t, func() error {
		if made.count(good, webhookUnreachable) == 0 || made.count(bad, webhookUnreachable) == 0 {
			return fmt.Errorf("the expired certificate is still accepted: %s", made)
		}
		return nil
	})
	if left := s.scrape(t)[expiryMetric]; left >= 0 {
		t.Errorf("%s is %v, want a negative value", expiryMetric, left)
	}

	must(t, func() error { return s.Issue(time.Time{}) })
	made.waitUntilHealthy(t)
	if left := s.scrape(t)[expiryMetric]; left < (300 * 24 * time.Hour).Seconds() {
		t.Errorf("%s is %v, want about a year", expiryMetric, left)
	}
	made.stop()
	made.checkInvariants(t, webhookUnreachable)
	made.checkStoredPods(t, known)
}

// reconnectUntil keeps closing the connections to the webhook until check returns nil.
func reconnectUntil(t *testing.T, check func() error) {
	t.Helper()
	harness.Eventually(t, func() error {
		service.closeConnections()
		time.Sleep(200 * time.Millisecond) // Let a client reconnect and call.
		return check()
	})
}
