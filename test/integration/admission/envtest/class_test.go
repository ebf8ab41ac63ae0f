package envtest

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func labelPairs(count int) map[string]string {
	selector := map[string]string{}
	for i := range count {
		selector[fmt.Sprintf("key-%02d", i)] = "v"
	}
	return selector
}

// subdomain returns a DNS subdomain of the given length.
func subdomain(length int) string {
	return strings.Repeat("abcdefgh.", length/9+1)[:length-1] + "z"
}

// validationCase is an object and a substring of the error that it must cause. An empty wantErr
// means that the object is valid.
type validationCase struct {
	name    string
	object  client.Object
	wantErr string
}

func (v validationCase) check(t *testing.T, c client.Client) {
	t.Run(v.name, func(t *testing.T) {
		got := checkCreateParity(t, c, v.object)
		if v.wantErr == "" && got != nil {
			t.Errorf("rejected: %v", got)
		}
		if v.wantErr != "" && (got == nil || !strings.Contains(got.Error(), v.wantErr)) {
			t.Errorf("got %v, want an error that contains %q", got, v.wantErr)
		}
	})
}

func TestValidationParity_Classes(t *testing.T) {
	t.Parallel()
	name63 := strings.Repeat("n", 63)
	tests := []validationCase{
		{name: "a plain class", object: objects.Class("dc1", map[string]string{"topology.kubernetes.io/zone": "dc1"})},
		{name: "a name of 63 characters", object: objects.Class(name63, labelPairs(1))},
		{name: "a name of 64 characters", object: objects.Class(name63+"n", labelPairs(1)), wantErr: "the name must be a DNS label of at most 63 characters"},
		{name: "a name with a dot", object: objects.Class("dc1.eu", labelPairs(1)), wantErr: "the name must be a DNS label"},
		{name: "a name in capitals", object: objects.Class("DC1", labelPairs(1)), wantErr: "metadata.name"},
		{name: "a name that ends with a dash", object: objects.Class("dc1-", labelPairs(1)), wantErr: "metadata.name"},
		{name: "no selector", object: objects.Class("dc1", nil), wantErr: "at least one of nodeSelector and nodeSelectorTerms is required"},
		{name: "an empty selector", object: objects.Class("dc1", map[string]string{}), wantErr: "at least one of nodeSelector and nodeSelectorTerms is required"},
		{name: "16 pairs", object: objects.Class("dc1", labelPairs(16))},
		{name: "17 pairs", object: objects.Class("dc1", labelPairs(17)), wantErr: "must have at most 16 items"},
		{name: "an empty value", object: objects.Class("dc1", map[string]string{"k": ""})},
		{name: "a value of 63 characters", object: objects.Class("dc1", map[string]string{"k": strings.Repeat("v", 63)})},
		{name: "a value of 64 characters", object: objects.Class("dc1", map[string]string{"k": strings.Repeat("v", 64)}), wantErr: "may not be more than 63"},
		{name: "a value that ends with a dash", object: objects.Class("dc1", map[string]string{"k": "v-"}), wantErr: "every value must be a label value"},
		{name: "a value with a space", object: objects.Class("dc1", map[string]string{"k": "a b"}), wantErr: "every value must be a label value"},
		{name: "a key of 63 characters", object: objects.Class("dc1", map[string]string{strings.Repeat("k", 63): "v"})},
		{name: "a key of 64 characters", object: objects.Class("dc1", map[string]string{strings.Repeat("k", 64): "v"}), wantErr: "every key must be a label key"},
		{name: "a key with a prefix of 253 characters", object: objects.Class("dc1", map[string]string{subdomain(253) + "/" + strings.Repeat("k", 63): "v"})},
		{name: "a key with a prefix of 254 characters", object: objects.Class("dc1", map[string]string{subdomain(254) + "/k": "v"}), wantErr: "every key must be a label key"},
		{name: "a key of 318 characters", object: objects.Class("dc1", map[string]string{subdomain(254) + "/" + strings.Repeat("k", 63): "v"}), wantErr: "every key must be a label key"},
		{name: "a key of 1 MiB", object: objects.Class("dc1", map[string]string{strings.Repeat("k", 1<<20): "v"}), wantErr: "every key must be a label key"},
		{name: "an empty key", object: objects.Class("dc1", map[string]string{"": "v"}), wantErr: "every key must be a label key"},
		{name: "a key with an empty prefix", object: objects.Class("dc1", map[string]string{"/k": "v"}), wantErr: "every key must be a label key"},
		{name: "a key with two slashes", object: objects.Class("dc1", map[string]string{"a/b/c": "v"}), wantErr: "every key must be a label key"},
		{name: "a prefix in capitals", object: objects.Class("dc1", map[string]string{"A.b/c": "v"}), wantErr: "every key must be a label key"},
		{name: "a description of 256 characters", object: classWithDescription(strings.Repeat("é", 256))},
		{name: "a description of 257 characters", object: classWithDescription(strings.Repeat("é", 257)), wantErr: "spec.description: Too long"},
		{name: "the action Deny", object: classWithAction(v1alpha1.Deny)},
		{name: "the action Warn", object: classWithAction(v1alpha1.Warn)},
		{name: "the action Audit", object: classWithAction(v1alpha1.Audit)},
		{name: "an action in small letters", object: classWithAction("warn"), wantErr: `supported values: "Deny", "Warn", "Audit"`},
	}
	c := adminClient(t)
	for _, test := range tests {
		test.check(t, c)
	}
}

func classWithDescription(text string) *v1alpha1.AffinityClass {
	c := objects.Class("dc1", labelPairs(1))
	c.Spec.Description = text
	return c
}

func classWithAction(action v1alpha1.EnforcementAction) *v1alpha1.AffinityClass {
	c := objects.Class("dc1", labelPairs(1))
	c.Spec.EnforcementAction = action
	return c
}
