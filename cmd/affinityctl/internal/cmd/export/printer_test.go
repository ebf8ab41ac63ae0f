package export

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestWriteVAP_BindsRestrictedTenants(t *testing.T) {
	t.Parallel()
	var out strings.Builder
	err := writeVAP(&out, "system", review.Static{
		Selectors: map[string]string{}, Without: map[string]string{"shop": "why", "tenant-a": "why", "tenant-b": "why"},
		Fallbacks: map[string]string{"tenant-a": "zone=dc1", "tenant-b": review.NoSelector},
	}, func(string) policy.Mode { return policy.Deny })
	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{"Not bound: shop", "classes: tenant-a", "denied: tenant-b", "data: tenant-a: zone=dc1 tenant-b: none", "values: - tenant-a - tenant-b"} {
		if err != nil || !strings.Contains(got, want) {
			t.Errorf("%v; want %q in\n%s", err, want, &out)
		}
	}
}

// YAML forbids some characters even in comments. One of them would make kubectl reject the whole
// policy.
func TestWriteVAP_EscapesComments(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"\x1b", "\uffff", "\xff"} {
		var out bytes.Buffer
		static := review.Static{Selectors: map[string]string{}, Without: map[string]string{"shop": "its owner's kind " + kind + " is not served"}}
		err := writeVAP(&out, "system", static, func(string) policy.Mode { return policy.Deny })
		for applied := yaml.NewYAMLOrJSONDecoder(&out, 4096); err == nil; { // the decoder that kubectl uses
			err = applied.Decode(new(any))
		}
		if err != io.EOF {
			t.Errorf("%q: %v", kind, err)
		}
	}
}
