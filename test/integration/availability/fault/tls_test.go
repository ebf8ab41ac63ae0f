package fault_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const expiryMetric = "affinity_certificate_expiry_seconds"

// An open connection outlives its certificate, so the test closes all connections. The API
// server then cannot call the webhook until the certificate is replaced.
func TestCertificate_ExpiresAndIsReloaded(t *testing.T) {
	s := mainServer()
	s.requireNoRestart(t)
	cached := createApp(t, createGovernedNamespace(t, "certificate"), "known")
	creates := startLoad(t, createSender(cached))
	creates.waitUntilHealthy(t)

	objects.Must(t, s.Issue(time.Now().Add(-time.Minute)))
	t.Cleanup(func() { _ = s.Issue(time.Time{}) })
	reconnectUntil(t, func() error {
		if creates.count(good, webhookUnreachable) == 0 || creates.count(bad, webhookUnreachable) == 0 {
			return fmt.Errorf("the expired certificate is still accepted: %s", creates)
		}
		return nil
	})
	if left := s.scrape(t)[expiryMetric]; left >= 0 {
		t.Errorf("%s is %v, want a negative value", expiryMetric, left)
	}

	objects.Must(t, s.Issue(time.Time{}))
	creates.waitUntilHealthy(t)
	if left := s.scrape(t)[expiryMetric]; left < (300 * 24 * time.Hour).Seconds() {
		t.Errorf("%s is %v, want about a year", expiryMetric, left)
	}
	creates.stop()
	creates.checkInvariants(t, webhookUnreachable)
	creates.checkStoredPods(t, cached)
}

// reconnectUntil keeps closing the connections to the webhook until check returns nil.
func reconnectUntil(t *testing.T, check func() error) {
	t.Helper()
	harness.Eventually(t, func() error {
		service.closeConnections()
		time.Sleep(200 * time.Millisecond) // Let a client reconnect and call.
		return check()
	})
}

// writeDocumentedAdmissionConfig writes the API server configuration files shown in
// docs/security.md to dir. The test's webhook has a different Service and port, so the
// kubeconfig user is changed to the wildcard.
func writeDocumentedAdmissionConfig(t *testing.T, dir string) {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "docs/security.md"))
	if err != nil {
		t.Fatal(err)
	}
	const documentedDir = "/etc/kubernetes/admission/"
	for _, name := range []string{"config.yaml", "kubeconfig.yaml"} {
		file := regexp.MustCompile(`(?s)\n# ` + documentedDir + name + "\n(.*?)\n(---|```)").FindSubmatch(text)
		if file == nil {
			t.Fatalf("docs/security.md has no %s", name)
		}
		content := strings.ReplaceAll(string(file[1]), documentedDir, dir+"/")
		content = strings.Replace(content, "affinity-webhook.affinity-system.svc", "'*'", 1)
		writeFile(t, filepath.Join(dir, name), []byte(content))
	}
}

func writeFile(t *testing.T, path string, text []byte) {
	t.Helper()
	objects.Must(t, os.WriteFile(path, text, 0o600))
}

// With the documented setup, the API server presents a client certificate and the server
// rejects all other clients.
func TestClientCA_OnlyAPIServerIsServed(t *testing.T) {
	dir := t.TempDir()
	writeDocumentedAdmissionConfig(t, dir)
	callers, err := controlplane.NewAuthority("callers")
	if err != nil {
		t.Fatal(err)
	}
	pair, err := callers.IssueClient("kube-apiserver")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{"ca.crt": callers.CertPEM(), "client.crt": pair.Cert, "client.key": pair.Key} {
		writeFile(t, filepath.Join(dir, name), text)
	}
	own := controlplane.ForTest(t, controlplane.Options{
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager},
		Flags:      map[string][]string{controlplane.APIServer: {"--admission-control-config-file=" + filepath.Join(dir, "config.yaml")}},
	})
	// Install returns only after the API server has called the webhook successfully.
	guarded, err := platform.Install(t.Context(), own, platform.Options{Flags: []string{"--client-ca=" + filepath.Join(dir, "ca.crt")}})
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(own.CA().CertPEM())
	anonymous := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	response, err := anonymous.Post(guarded.URL+validatePath, "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("a client without a certificate got %s, want 401", response.Status)
	}
}
