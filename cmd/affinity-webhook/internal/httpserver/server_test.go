package httpserver

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// testServer is a Server on loopback whose handler counts the requests that reach it. Its exempt path answers
// 203 to a client that is not authenticated.
type testServer struct {
	dir          string
	url          string
	trust        *x509.CertPool
	handled      int
	unauthorized prometheus.Counter
	drainer      *drainer
	stop         func()
}

func newAuthority(t *testing.T, name string) *controlplane.Authority {
	t.Helper()
	ca, err := controlplane.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return ca
}

func (s *testServer) writeFile(t *testing.T, name string, text []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(s.dir, name), text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// startServer starts a Server without a certificate, and checks that it becomes ready only after
// one is written.
func startServer(t *testing.T, names ...string) *testServer {
	t.Helper()
	port, err := controlplane.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	s := &testServer{dir: t.TempDir(), url: fmt.Sprintf("https://127.0.0.1:%d/hook", port), trust: x509.NewCertPool()}
	auth := ClientAuth{CAFile: filepath.Join(s.dir, "clients.crt"), AllowedNames: names, ExemptPaths: []string{"/hook/exempt"}}
	server := New(Options{Host: "127.0.0.1", Port: port, CertDir: s.dir, ClientAuth: auth}, prometheus.NewRegistry())
	ctx, stop := context.WithCancel(t.Context())
	s.unauthorized, s.drainer, s.stop = server.unauthorized, &server.drainer, stop
	server.Register("/hook", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { s.handled++ }))
	server.Register("/hook/exempt", http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !auth.IsAuthenticated(r) {
			w.WriteHeader(http.StatusNonAuthoritativeInfo)
		}
	}))
	done := make(chan error, 1)
	go func() { done <- server.Start(ctx) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	if server.StartedChecker()(nil) == nil {
		t.Error("the server is ready without a certificate")
	}
	ca := newAuthority(t, "serving")
	pair, err := ca.IssueServing("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	s.trust.AppendCertsFromPEM(ca.CertPEM())
	s.writeFile(t, "tls.crt", pair.Cert)
	s.writeFile(t, "tls.key", pair.Key)
	harness.Holds(t, "the server is ready once it has a certificate", func() bool { return server.StartedChecker()(nil) == nil })
	return s
}

// clientTLS returns the TLS configuration of a user with a certificate from ca, or with none if ca
// is nil.
func (s *testServer) clientTLS(t *testing.T, ca *controlplane.Authority, user string) *tls.Config {
	t.Helper()
	config := &tls.Config{RootCAs: s.trust}
	if ca != nil {
		pair, err := ca.IssueClient(user)
		if err != nil {
			t.Fatal(err)
		}
		certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
		if err != nil {
			t.Fatal(err)
		}
		config.Certificates = []tls.Certificate{certificate}
	}
	return config
}

// trustedClientTLS returns the TLS configuration of a client that the server accepts.
func (s *testServer) trustedClientTLS(t *testing.T) *tls.Config {
	t.Helper()
	ca := newAuthority(t, "clients")
	s.writeFile(t, "clients.crt", ca.CertPEM())
	return s.clientTLS(t, ca, "kube-apiserver")
}

// call sends a request on a new connection. It returns the HTTP status, or "error" if the
// connection failed.
func (s *testServer) call(t *testing.T, ca *controlplane.Authority, user string) string {
	t.Helper()
	transport := &http.Transport{TLSClientConfig: s.clientTLS(t, ca, user), ForceAttemptHTTP2: true}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport}).Post(s.url, "application/json", strings.NewReader("{}"))
	if err != nil {
		return "error"
	}
	defer response.Body.Close()
	return response.Status
}

func TestServer_AcceptsOnlyClientsOfTheCA(t *testing.T) {
	s := startServer(t, "kube-apiserver")
	ours, theirs := newAuthority(t, "clients"), newAuthority(t, "clients")
	if got := s.call(t, ours, "kube-apiserver"); got != "error" {
		t.Errorf("while the CA cannot be read: %s", got)
	}
	s.writeFile(t, "clients.crt", ours.CertPEM())
	for _, tt := range []struct {
		name string
		ca   *controlplane.Authority
		user string
		want string
	}{
		{"the API server", ours, "kube-apiserver", "200 OK"},
		{"no certificate", nil, "", "401 Unauthorized"},
		{"a certificate from another CA", theirs, "kube-apiserver", "error"},
		{"a name that is not allowed", ours, "system:node:n1", "error"},
	} {
		before := s.handled
		if got := s.call(t, tt.ca, tt.user); got != tt.want || (s.handled > before) != (tt.want == "200 OK") {
			t.Errorf("%s: got %s, want %s", tt.name, got, tt.want)
		}
	}
	if counted := testutil.ToFloat64(s.unauthorized); counted != 1 {
		t.Errorf("counted %v unauthorized requests, want 1", counted)
	}
	s.writeFile(t, "clients.crt", theirs.CertPEM())
	if got := s.call(t, theirs, "kube-apiserver"); got != "200 OK" {
		t.Errorf("after the CA was replaced: %s", got)
	}
	if got := s.call(t, ours, "kube-apiserver"); got != "error" {
		t.Errorf("the replaced CA is still trusted: %s", got)
	}
}

func TestServer_ExemptPathNeedsNoCertificate(t *testing.T) {
	s := startServer(t)
	s.url += "/exempt"
	if got := s.call(t, nil, ""); got != "203 Non-Authoritative Information" {
		t.Errorf("a client without a certificate got %s, want it served but not authenticated", got)
	}

	ours := newAuthority(t, "clients")
	s.writeFile(t, "clients.crt", ours.CertPEM())
	if got := s.call(t, ours, "kube-apiserver"); got != "200 OK" {
		t.Errorf("a client with a certificate got %s, want it authenticated", got)
	}
}

func TestClientAuth_AuthenticatesNobodyWithoutACA(t *testing.T) {
	request := &http.Request{TLS: &tls.ConnectionState{PeerCertificates: []*x509.Certificate{{}}}}
	if auth := (ClientAuth{NetworkPolicy: true}); auth.IsAuthenticated(request) {
		t.Error("a certificate that no CA has verified counts as authentication")
	}
}

func TestServer_WaitsForItsCertificate(t *testing.T) { startServer(t) }
