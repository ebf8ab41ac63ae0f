package ui

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestImpact_ShowsLossesOfIdleCluster(t *testing.T) {
	items, err := os.ReadFile(testdata + "idle/cluster.json")
	if err != nil {
		t.Fatal(err)
	}
	snapshot := filepath.Join(t.TempDir(), "snapshot.json")
	if err := os.WriteFile(snapshot, []byte(`{"apiVersion":"v1","kind":"List","items":`+string(items)+"}"), 0o600); err != nil {
		t.Fatal(err)
	}
	backend := fileBackend(snapshot)
	if err := backend.base.LoadSnapshotSettings(); err != nil {
		t.Fatal(err)
	}
	if err := backend.Load(t.Context()); err != nil {
		t.Fatal(err)
	}
	handler := New(Config{Backend: backend, Static: true, Token: token, LogError: func(text string) { t.Log(text) }})

	for query, texts := range map[string][]string{
		"what=label&of=eu-1&to=residency-": {"The change fails the check: 1 AffinityClass could not start new Pods", "keep the label residency=eu on node eu-1"},
		// The form replaces the class, which is then no longer the default of three namespaces.
		"what=class&of=general&to=pool=general": {"The change passes with warnings", "The same holds for Namespace preview-42, Namespace shop."},
	} {
		body := call(handler, http.MethodGet, "/impact?"+query, "", nil).Body.String()
		for _, want := range append(texts, "After the change:") {
			if strings.Count(body, want) != 1 {
				t.Errorf("%s: want %q once:\n%s", query, want, body)
			}
		}
	}
}
