package fixbuilder

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/fix"
)

func TestChooseClass_CommandHasOnlyPlainNamespace(t *testing.T) {
	for namespace, want := range map[string]string{"shop": "classes -n shop", "shop$(touch)": "classes -n NAMESPACE"} {
		var w Workload
		w.Kind, w.Namespace, w.Name = "Deployment", namespace, "web"

		if got := w.ChooseClass(fix.Fix{}, nil); !strings.Contains(got.Text, want) {
			t.Errorf("%s: got %q, want %q in it", namespace, got.Text, want)
		}
	}
}
