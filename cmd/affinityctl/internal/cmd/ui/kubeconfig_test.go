package ui_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestUI_KubeconfigChangesWhileItRuns(t *testing.T) {
	serve := func(name string) string {
		return apiserver.New(t, "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: class-of-"+name+"}, spec: {nodeSelector: {a: b}}}").URL
	}
	staging, production, recreated := serve("staging"), serve("production"), serve("recreated")
	kubeconfig := filepath.Join(t.TempDir(), "kubeconfig")
	write := func(currentContext, stagingServer string) {
		objects.Must(t, os.WriteFile(kubeconfig, fmt.Appendf(nil, `{apiVersion: v1, kind: Config, current-context: %s,
  clusters: [{name: staging, cluster: {server: %q}}, {name: production, cluster: {server: %q}}],
  contexts: [{name: staging, context: {cluster: staging}}, {name: production, context: {cluster: production}}]}`, currentContext, stagingServer, production), 0o600))
	}

	write("staging", staging)
	at, _ := startUI(t, "--kubeconfig", kubeconfig, "--cache-dir", t.TempDir())

	// The header names the first context, so no page may show another.
	write("production", staging)
	if page := fetchView(t, at, "/classes"); !strings.Contains(page, "class-of-staging") {
		t.Fatalf("the UI has left its context: %s", wordsOf(page))
	}

	// The first server still runs, so its cached lists would never expire.
	write("staging", recreated)
	harness.Holds(t, "the page shows the new server of its context", func() bool {
		return strings.Contains(fetchView(t, at, "/classes"), "class-of-recreated")
	})
}
