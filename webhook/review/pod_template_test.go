package review_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Fields outside the template must not affect how the template is read.
func TestNewTemplate_LargeObject(t *testing.T) {
	const template = `{"metadata":{"labels":{"a":"b"}},"spec":{"nodeSelector":{"zone":"dc1"},"containers":[{"name":"c"}]}}`
	read := func(group, object string, commas int) (*review.Request, string) {
		req, err := review.NewTemplate("shop", group, fmt.Appendf(nil, `{%s,"status":%q}`, object, strings.Repeat(",", commas)))
		if err != nil {
			text, _, _ := strings.Cut(err.Error(), "json:")
			return nil, text
		}
		return req, ""
	}
	for _, tt := range []struct {
		group, object string
		found         bool
	}{
		{"apps", `"kind":"Deployment","metadata":{"name":"a","uid":"1","generation":3,"labels":{"c":"d"}},"spec":{"replicas":2,"template":` + template + `}`, true},
		{"batch", `"spec":{"template":{}},"kind":"Job"`, true},
		{"batch", `"kind":"CronJob","spec":{"template":{},"jobTemplate":{"spec":{"template":` + template + `}}}`, true},
		{"example.org", `"kind":"Deployment","spec":{"template":` + template + `}`, false},
		{"apps", `"kind":"Deployment","spec":{"template":null}`, false},
		{"apps", `"kind":"Deployment","spec":{"Template":` + template + `}`, false},
		{"apps", `"kind":"Deployment","spec":{"template":{"spec":{"nodeSelector":[]}}}`, false},
		{"apps", `"kind":"Deployment","spec":{"template":{},"template":` + template + `}`, false},
	} {
		small, ofSmall := read(tt.group, tt.object, 0)
		large, ofLarge := read(tt.group, tt.object, bounded.Elements)
		if diff := cmp.Diff(large, small, cmp.AllowUnexported(review.Request{})); diff != "" || ofSmall != ofLarge || (small != nil) != tt.found {
			t.Errorf("%s: %q and %q, large (-) and small (+):\n%s", tt.object, ofLarge, ofSmall, diff)
		}
	}
}
