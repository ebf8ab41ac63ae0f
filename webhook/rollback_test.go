package webhook_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook"
)

func TestValidateWorkload_WarnsIfRollbackRemovesTheClass(t *testing.T) {
	deployment := func(class, image string) string {
		return fmt.Sprintf(`{"kind":"Deployment","metadata":{"name":"web","annotations":{%q:%q}},"spec":{"template":{"spec":{"containers":[{"image":%q}]}}}}`, policy.ClassAnnotation, class, image)
	}
	config := newServer(releaseInDC1).config
	config.Reviewer = spreadingReviewer() // the namespace's default is eu
	for name, tt := range map[string]struct{ manager, before, after, want string }{
		"removed":               {"", deployment("gpu", "2"), deployment("", "1"), "removes the annotation affinity.cozystack.io/class=gpu"},
		"removed by apply":      {"helm", deployment("gpu", "1"), deployment("", "1"), "removes"},
		"replaced":              {"", deployment("gpu", "2"), deployment("eu", "1"), "replaces"},
		"replaced by apply":     {"helm", deployment("gpu", "1"), deployment("eu", "2"), ""},
		"only the class":        {"", deployment("gpu", "1"), deployment("eu", "1"), ""},
		"added":                 {"", deployment("", "1"), deployment("eu", "2"), ""},
		"default is that class": {"", deployment("eu", "2"), deployment("", "1"), ""},
	} {
		body := admissionReview("apps", "v1", "deployments", fmt.Sprintf(`"UPDATE","options":{"fieldManager":%q},"oldObject":%s,"object":%s`, tt.manager, tt.before, tt.after))
		got := decodeResponse(t, post(t, webhook.ValidateWorkload(config, policy.Deny), body))
		if warnings := strings.Join(got.Warnings, "\n"); !got.Allowed || !strings.Contains(warnings, tt.want) || tt.want == "" && warnings != "" {
			t.Errorf("%s: allowed=%t with warnings %q, want %q", name, got.Allowed, warnings, tt.want)
		}
	}
}
