package affinityclass_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass"
)

func TestPinnedNodes(t *testing.T) {
	for _, tt := range []struct{ spec, want string }{
		{"nodeName: n1", "n1"},
		{specRequiring(onN2, "{}", onN1), "n1,n2"},
		{specRequiring(onN1, hasGPU), ""},
		{specRequiring("{matchFields: [{key: metadata.name, operator: In}]}"), ""},
		{specRequiring("{matchFields: [{key: metadata.uid, operator: In, values: [n1]}]}"), ""},
	} {
		if got := strings.Join(affinityclass.PinnedNodes(&podFromYAML(t, tt.spec).Spec), ","); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.spec, got, tt.want)
		}
	}
}
