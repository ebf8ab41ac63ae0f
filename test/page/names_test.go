package page

import (
	"encoding/json"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// hostile is markup, what turns the text after it, and a bell. No API server would take it for a
// name; a dump is anybody's to write.
const hostile = "\"'><i/id=made>\u202egnp\u0007&"

// renamed has a node, a release with its Pods, and a class end in something. Messages name them.
func renamed(end string) *strings.Replacer {
	return strings.NewReplacer("fra1-b", "fra1-b"+end, "reports", "reports"+end, "cart", "cart"+end, "frankfurt", "frankfurt"+end)
}

func hostileTown(t *testing.T) string {
	t.Helper()
	documents, err := manifest.Read("town", strings.NewReader(townText(t)))
	if err != nil {
		t.Fatal(err)
	}
	quoted, _ := json.Marshal(hostile) // a text always can be
	var text string
	for _, d := range documents {
		text += renamed(string(quoted[1:len(quoted)-1])).Replace(string(d.JSON)) + "\n---\n"
	}
	file := filepath.Join(t.TempDir(), "town.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestEveryViewShowsHostileNamesAsText(t *testing.T) {
	at := serve(t, "--snapshot", hostileTown(t))
	tab := open(t, screens[0])
	base := visit(t, tab, at)
	for _, path := range []string{"/nodes", "/nodes/fra1-b", "/applications", "/applications/tenant-acme/reports", "/classes", "/classes/frankfurt", "/denials",
		"/preview?manifest=" + url.QueryEscape(asked), "/drain?node=fra1-b", "/drain?node=fra1-b,fra1-c", "/impact?what=label&of=fra1-b&to=topology.kubernetes.io/region%3Dams"} {
		do(t, tab, chromedp.Navigate(base+renamed(url.QueryEscape(hostile)).Replace(path)))
		whole := value[string](t, tab, "document.documentElement.outerHTML")
		if value[bool](t, tab, `!!document.getElementById("made")`) || strings.ContainsAny(whole, "\u202e\u0007") {
			t.Errorf("%s has a name as it is:\n%s", path, whole)
		}
		if !strings.Contains(whole, "[U+202E]") {
			t.Errorf("%s has none of the names:\n%s", path, shown(t, tab))
		}
	}
}
