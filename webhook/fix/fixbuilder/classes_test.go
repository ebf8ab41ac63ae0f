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

// For an owner whose template has no known path, neither kind of choice has a Field.
func TestWithClasses_KeepsKindOfChoice(t *testing.T) {
	var w Workload
	w.Group, w.Kind, w.Namespace, w.Name = "example.org", "Database", "shop", "orders"

	choices := map[string]fix.Fix{
		"choose a class":              w.ChooseClass(w.NameClass("dc1", true), nil),
		"select the nodes of a class": w.SelectNodesOfClass(nil),
	}
	for want, choice := range choices {
		if got := w.WithClasses(choice, nil); !strings.HasPrefix(got.Text, want) {
			t.Errorf("got %q, want it to start with %q", got.Text, want)
		}
	}
}
