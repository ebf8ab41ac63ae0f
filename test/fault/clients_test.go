package fault_test

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/platform"
)

// documented are the files that docs/security.md has the API server read, in a folder of
// the test's. Its webhooks have another Service and port, so the user is everybody's.
func documented(t *testing.T, dir string) {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, "docs/security.md"))
	if err != nil {
		t.Fatal(err)
	}
	const folder = "/etc/kubernetes/admission/"
	for _, name := range []string{"config.yaml", "kubeconfig.yaml"} {
		file := regexp.MustCompile(`(?s)\n# ` + folder + name + "\n(.*?)\n(---|```)").FindSubmatch(text)
		if file == nil {
			t.Fatalf("docs/security.md has no %s", name)
		}
		content := strings.ReplaceAll(string(file[1]), folder, dir+"/")
		content = strings.Replace(content, "affinity-webhook.affinity-system.svc", "'*'", 1)
		write(t, filepath.Join(dir, name), []byte(content))
	}
}

func write(t *testing.T, path string, text []byte) {
	t.Helper()
	do(t, func() error { return os.WriteFile(path, text, 0o600) })
}

// As documented: the API server calls with a certificate, and nobody else is answered.
func TestTheAPIServerCallsByACertificate(t *testing.T) {
	dir := t.TempDir()
	documented(t, dir)
	callers, err := controlplane.NewAuthority("callers")
	if err != nil {
		t.Fatal(err)
	}
	pair, err := callers.IssueClient("kube-apiserver")
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{"ca.crt": callers.CertPEM(), "client.crt": pair.Cert, "client.key": pair.Key} {
		write(t, filepath.Join(dir, name), text)
	}
	own := controlplane.ForTest(t, controlplane.Options{
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager},
		Flags:      map[string][]string{controlplane.APIServer: {"--admission-control-config-file=" + filepath.Join(dir, "config.yaml")}},
	})
	// It returns when the API server has asked the webhook and was answered.
	guarded, err := platform.Install(t.Context(), own, platform.Options{Flags: []string{"--client-ca=" + filepath.Join(dir, "ca.crt")}})
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(own.CA().CertPEM())
	stranger := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}}
	response, err := stranger.Post(guarded.URL+validate, "application/json", strings.NewReader("{}"))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusUnauthorized {
		t.Errorf("a stranger is answered with %s", response.Status)
	}
}
