package fault_test

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"github.com/cozystack/affinityclass/test/framework/platform"
)

// apiProxy sits between one webhook replica and the API server. It can stall watches and
// intercept requests.
type apiProxy struct {
	*httptest.Server
	watches gate
	before  atomic.Pointer[func(http.ResponseWriter, *http.Request) (answered bool)]
}

// newAPIProxy starts a proxy that authenticates as the webhook's ServiceAccount.
func newAPIProxy(t *testing.T) *apiProxy {
	t.Helper()
	config, err := cp.ConfigFor(platform.Account, "system:serviceaccounts", "system:serviceaccounts:"+platform.Namespace, "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		t.Fatal(err)
	}
	target, err := url.Parse(config.Host)
	if err != nil {
		t.Fatal(err)
	}
	f := &apiProxy{}
	proxy := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		Transport:      transport,
		FlushInterval:  -1,
		ModifyResponse: f.gateWatch,
		ErrorLog:       log.New(io.Discard, "", 0), // Replicas are killed and cancel requests.
	}
	f.Server = httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if act := f.before.Load(); act != nil && (*act)(w, r) {
			return
		}
		proxy.ServeHTTP(w, r)
	}))
	f.TLS = servingTLSConfig(t)
	f.StartTLS()
	t.Cleanup(func() {
		f.watches.open()
		f.CloseClientConnections()
		f.Close()
	})
	return f
}

func servingTLSConfig(t *testing.T) *tls.Config {
	t.Helper()
	pair, err := cp.CA().IssueServing("127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	if err != nil {
		t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
}

// options returns server options that make a replica use the proxy as its API server.
func (f *apiProxy) options(t *testing.T, flags ...string) platform.Options {
	t.Helper()
	k := api.NewConfig()
	k.Clusters["front"] = &api.Cluster{Server: f.URL, CertificateAuthorityData: cp.CA().CertPEM()}
	k.Contexts["front"] = &api.Context{Cluster: "front"}
	k.CurrentContext = "front"
	path := filepath.Join(t.TempDir(), "kubeconfig")
	if err := clientcmd.WriteToFile(*k, path); err != nil {
		t.Fatal(err)
	}
	return platform.Options{Flags: flags, Env: []string{"KUBECONFIG=" + path}}
}

// intercept sets a function that runs before each request and reports whether it wrote the
// response itself. nil removes the function.
func (f *apiProxy) intercept(act func(http.ResponseWriter, *http.Request) (answered bool)) {
	if act == nil {
		f.before.Store(nil)
		return
	}
	f.before.Store(&act)
}

// gateWatch makes the body of a watch response block while the watches gate is shut.
func (f *apiProxy) gateWatch(response *http.Response) error {
	if response.Request.URL.Query().Get("watch") == "true" {
		response.Body = gatedBody{response.Body, &f.watches}
	}
	return nil
}

type gatedBody struct {
	io.ReadCloser
	gate *gate
}

func (h gatedBody) Read(into []byte) (int, error) {
	n, err := h.ReadCloser.Read(into)
	h.gate.wait()
	return n, err
}

// gate blocks goroutines while it is shut. The zero value is open.
type gate struct {
	mu     sync.Mutex
	closed chan struct{}
}

func (g *gate) shut() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed == nil {
		g.closed = make(chan struct{})
	}
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed != nil {
		close(g.closed)
		g.closed = nil
	}
}

// wait blocks until the gate is open.
func (g *gate) wait() {
	g.mu.Lock()
	closed := g.closed
	g.mu.Unlock()
	if closed != nil {
		<-closed
	}
}
