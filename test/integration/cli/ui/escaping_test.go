package ui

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

// hostile contains markup, a right-to-left override and a bell. An API server would reject it in a
// name, but a snapshot file can contain anything.
const hostile = "\"'><i/id=made>\u202egnp\u0007&"

// appendToNames returns a replacer that adds a suffix to the names of a node, two releases, a
// workload and a class.
func appendToNames(end string) *strings.Replacer {
	return strings.NewReplacer("fra1-b", "fra1-b"+end, "reports", "reports"+end, "cart", "cart"+end, "crawler", "crawler"+end, "frankfurt", "frankfurt"+end)
}

func hostileFixture(t *testing.T) string {
	t.Helper()
	documents, err := manifest.Read("town", strings.NewReader(fixtureText(t)))
	if err != nil {
		t.Fatal(err)
	}
	quoted, _ := json.Marshal(hostile) // encoding a string cannot fail
	var text string
	for _, d := range documents {
		text += appendToNames(string(quoted[1:len(quoted)-1])).Replace(string(d.JSON)) + "\n---\n"
	}
	file := filepath.Join(t.TempDir(), "town.yaml")
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}

func TestEveryView_EscapesHostileNames(t *testing.T) {
	at := startUI(t, "--snapshot", hostileFixture(t))
	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)
	for _, path := range []string{"/", "/namespaces", "/applications/tenant-acme-shop/deployment/checkout", "/nodes", "/nodes/fra1-b", "/applications", "/applications/tenant-acme/reports", "/classes", "/classes/frankfurt", "/denials",
		"/preview?manifest=" + url.QueryEscape(strings.Replace(previewManifest, "tenant-acme", "sandbox", 1)), "/drain?node=fra1-b", "/drain?node=fra1-b,fra1-c", "/impact?what=label&of=fra1-b&to=topology.kubernetes.io/region%3Dams"} {
		do(t, tab, chromedp.Navigate(base+appendToNames(url.QueryEscape(hostile)).Replace(path)))
		whole := evaluate[string](t, tab, "document.documentElement.outerHTML")
		if evaluate[bool](t, tab, `!!document.getElementById("made")`) || strings.ContainsAny(whole, "\u202e\u0007") {
			t.Errorf("%s has a name as it is:\n%s", path, whole)
		}
		if !strings.Contains(whole, "[U+202E]") {
			t.Errorf("%s has none of the names:\n%s", path, pageText(t, tab))
		}
	}
}
