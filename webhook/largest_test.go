package webhook_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
)

// A Pod that exceeds the size limit would bypass a webhook that fails open. The API server escapes
// "<" as six bytes, so a request can be several times larger than the stored Pod.
func TestLimits_DefaultsFitTheLargestPod(t *testing.T) {
	s := newServer(releaseInDC1)
	s.config.Mark = true
	container := `{"nodeSelector":{"zone":"dc1"},"containers":[{"env":[{"name":"A","value":"` + strings.Repeat(`\u003c`, 3<<19) + `"}]}]}`
	object := `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":` + container + `}`
	for name, tt := range map[string]struct {
		handler http.Handler
		rest    string
	}{
		"created, and marked": {webhook.MutatePod(s.config), `"CREATE","object":` + object},
		"created":             {webhook.ValidatePod(s.config, policy.Deny), `"CREATE","object":` + object},
		"updated":             {webhook.ValidatePod(s.config, policy.Deny), `"UPDATE","object":` + object + `,"oldObject":` + object},
	} {
		t.Run(name, func(t *testing.T) {
			if got := decodeResponse(t, post(t, tt.handler, admissionReview("", "v1", "pods", tt.rest))); !got.Allowed {
				t.Errorf("denied: %+v", got.Result)
			}
		})
	}
}
