package webhook_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
)

func TestValidatePod_SaysThatAnotherWebhookRemovedTheSelector(t *testing.T) {
	config := newServer(releaseInDC1).config
	config.Reviewer = spreadingReviewer(t, nil) // the namespace's default is eu
	const pod = `{"metadata":{"name":"web","annotations":{"affinity.cozystack.io/injected":"{\"classes\":[\"eu\"],\"nodeSelector\":{\"region\":\"eu\"}}"}},"spec":{}}`

	got := decodeResponse(t, post(t, webhook.ValidatePod(config, policy.Deny), admissionReview("", "v1", "pods", `"CREATE","object":`+pod)))
	if got.Allowed || !strings.Contains(got.Result.Message, "another webhook removed its injected nodeSelector region=eu") {
		t.Errorf("allowed=%t with %+v", got.Allowed, got.Result)
	}
}
