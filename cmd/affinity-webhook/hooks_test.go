package main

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

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/harness"
)

// port is a webhook's port on loopback, whose only hook counts who gets through.
type port struct {
	dir       string
	url       string
	trust     *x509.CertPool
	heard     int
	strangers prometheus.Counter
	drain     *drain
	stop      func()
}

func authority(t *testing.T, name string) *controlplane.Authority {
	t.Helper()
	made, err := controlplane.NewAuthority(name)
	if err != nil {
		t.Fatal(err)
	}
	return made
}

func (p *port) write(t *testing.T, name string, text []byte) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), text, 0o600); err != nil {
		t.Fatal(err)
	}
}

// open serves, at first without a certificate.
func open(t *testing.T, names ...string) *port {
	t.Helper()
	free, err := controlplane.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	p := &port{dir: t.TempDir(), url: fmt.Sprintf("https://127.0.0.1:%d/hook", free), trust: x509.NewCertPool()}
	o := &options{webhookHost: "127.0.0.1", webhookPort: free, certDir: p.dir}
	o.clients = clients{ca: filepath.Join(p.dir, "clients.crt"), names: names}
	server := newHooks(o, prometheus.NewRegistry())
	ctx, stop := context.WithCancel(t.Context())
	p.strangers, p.drain, p.stop = server.strangers, &server.drain, stop
	server.Register("/hook", http.HandlerFunc(func(http.ResponseWriter, *http.Request) { p.heard++ }))
	ended := make(chan error, 1)
	go func() { ended <- server.Start(ctx) }()
	t.Cleanup(func() {
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	if server.StartedChecker()(nil) == nil {
		t.Error("it is ready without a certificate")
	}
	ca := authority(t, "serving")
	pair, err := ca.IssueServing("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	p.trust.AppendCertsFromPEM(ca.CertPEM())
	p.write(t, "tls.crt", pair.Cert)
	p.write(t, "tls.key", pair.Key)
	harness.Holds(t, "it serves once there is a certificate", func() bool { return server.StartedChecker()(nil) == nil })
	return p
}

// as is how a user of a CA connects; without a CA, somebody without a certificate.
func (p *port) as(t *testing.T, by *controlplane.Authority, user string) *tls.Config {
	t.Helper()
	config := &tls.Config{RootCAs: p.trust}
	if by != nil {
		pair, err := by.IssueClient(user)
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

// known is how somebody connects who is answered.
func (p *port) known(t *testing.T) *tls.Config {
	t.Helper()
	ca := authority(t, "clients")
	p.write(t, "clients.crt", ca.CertPEM())
	return p.as(t, ca, "kube-apiserver")
}

// ask calls the hook on a new connection; of a failed one it gives the error.
func (p *port) ask(t *testing.T, by *controlplane.Authority, user string) string {
	t.Helper()
	transport := &http.Transport{TLSClientConfig: p.as(t, by, user), ForceAttemptHTTP2: true}
	defer transport.CloseIdleConnections()
	response, err := (&http.Client{Transport: transport}).Post(p.url, "application/json", strings.NewReader("{}"))
	if err != nil {
		return "error"
	}
	defer response.Body.Close()
	return response.Status
}

func TestOnlyClientsOfTheCAAreAnswered(t *testing.T) {
	p := open(t, "kube-apiserver")
	ours, theirs := authority(t, "clients"), authority(t, "clients")
	if got := p.ask(t, ours, "kube-apiserver"); got != "error" {
		t.Errorf("while the CA cannot be read: %s", got)
	}
	p.write(t, "clients.crt", ours.CertPEM())
	for _, tt := range []struct {
		name string
		by   *controlplane.Authority
		user string
		want string
	}{
		{"the API server", ours, "kube-apiserver", "200 OK"},
		{"nobody", nil, "", "401 Unauthorized"},
		{"another's API server", theirs, "kube-apiserver", "error"},
		{"a node that the CA knows too", ours, "system:node:n1", "error"},
	} {
		before := p.heard
		if got := p.ask(t, tt.by, tt.user); got != tt.want || (p.heard > before) != (tt.want == "200 OK") {
			t.Errorf("%s is answered with %s, want %s", tt.name, got, tt.want)
		}
	}
	if counted := testutil.ToFloat64(p.strangers); counted != 1 {
		t.Errorf("%v requests are counted as unauthorized, and one was", counted)
	}
	p.write(t, "clients.crt", theirs.CertPEM())
	if got := p.ask(t, theirs, "kube-apiserver"); got != "200 OK" {
		t.Errorf("after the CA was replaced: %s", got)
	}
	if got := p.ask(t, ours, "kube-apiserver"); got != "error" {
		t.Errorf("the former CA still counts: %s", got)
	}
}

func TestAServerWithoutACertificateWaitsForIt(t *testing.T) { open(t) }

func TestNamesWithoutACAAreRefused(t *testing.T) {
	if err := (&clients{names: []string{"a"}}).check(); err == nil {
		t.Error("nothing would be held to them")
	}
}
