package manifest_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

func TestRead_AliasLimit(t *testing.T) {
	const head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
	long, aliases := strings.Repeat("x", 16<<10), strings.Repeat(", *a", 4000)
	for name, text := range map[string]string{
		"in lines of their own": head + "a: &a " + long + "\nb: [c" + aliases + "]\n",
		"in one line":           strings.Replace(head, "{name: a}", "\n  name: a", 1) + "b: [&a " + long + aliases + "]\n",
	} {
		if _, err := manifest.Read("a.yaml", strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), "aliases") {
			t.Errorf("%s: %.200v", name, err)
		}
	}
}
