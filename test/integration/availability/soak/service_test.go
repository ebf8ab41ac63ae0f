package soak_test

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// callSet is a set of the kinds of webhook calls.
type callSet int

const (
	mutating callSet = 1 << iota
	validating
	everyCall = mutating | validating
)

// service stands in for the server's Service. It sends each call to a random replica, even a dead one, so the two calls
// for a Pod often reach different replicas. A real Service chooses for each connection, and soon removes a dead replica.
type service struct {
	*httptest.Server
	replicas  []*replica
	transport *http.Transport

	mu       sync.Mutex
	random   *rand.Rand
	pinned   *replica // gets every call, unless it is nil
	dropped  map[*replica]callSet
	failures map[string]callSet // the calls that have failed, by the caseLabel of the Pod
}

func startService(t *testing.T, authority *controlplane.Authority, replicas []*replica, seed uint64) *service {
	t.Helper()
	pair, err := authority.IssueServing("127.0.0.1", "loopback."+platform.Namespace+".svc")
	objects.Must(t, err)
	certificate, err := tls.X509KeyPair(pair.Cert, pair.Key)
	objects.Must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority.CertPEM())

	s := &service{
		replicas:  replicas,
		transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, MaxIdleConnsPerHost: 25},
		random:    rand.New(rand.NewPCG(seed, 1)),
		dropped:   map[*replica]callSet{},
		failures:  map[string]callSet{},
	}
	s.Server = httptest.NewUnstartedServer(http.HandlerFunc(s.forward))
	s.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // The API server is killed during handshakes.
	s.StartTLS()
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
		s.transport.CloseIdleConnections()
	})
	return s
}

// forward passes a call to a replica. If the replica does not respond, it closes the connection without a response.
// The HTTP status 503 also counts as a failed call, but is passed on.
func (s *service) forward(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		panic(http.ErrAbortHandler)
	}
	r.Body = io.NopCloser(bytes.NewReader(body))

	call := mutating
	if strings.HasPrefix(r.URL.Path, "/validate-") {
		call = validating
	}
	fail := func() {
		s.recordFailure(body, call)
		panic(http.ErrAbortHandler)
	}

	target, dropped := s.choose()
	if dropped&call != 0 {
		fail()
	}
	proxy := httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.SetURL(target.url) },
		Transport:    s.transport,
		ErrorHandler: func(http.ResponseWriter, *http.Request, error) { fail() },
		ErrorLog:     s.Config.ErrorLog,
		ModifyResponse: func(response *http.Response) error {
			if response.StatusCode == http.StatusServiceUnavailable {
				s.recordFailure(body, call)
			}
			return nil
		},
	}
	proxy.ServeHTTP(w, r)
}

func (s *service) choose() (target *replica, dropped callSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	target = cmp.Or(s.pinned, s.replicas[s.random.IntN(len(s.replicas))])
	return target, s.dropped[target]
}

// pin sends every call to one replica, as happens if the API server has connections only to that one.
func (s *service) pin(r *replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pinned = r
}

// unpin undoes pin.
func (s *service) unpin() { s.pin(nil) }

// drop makes these calls fail if they go to the replica.
func (s *service) drop(r *replica, calls callSet) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropped[r] = calls
}

// restore undoes drop.
func (s *service) restore(r *replica) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.dropped, r)
}

func (s *service) recordFailure(body []byte, call callSet) {
	var review struct {
		Request struct{ Object metav1.PartialObjectMetadata }
	}
	if json.Unmarshal(body, &review) != nil || review.Request.Object.Kind != "Pod" {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.failures[review.Request.Object.Labels[caseLabel]] |= call
}

// hasFailed reports whether one of these calls has failed for a Pod of the named case since resetFailures.
func (s *service) hasFailed(name string, calls callSet) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.failures[name]&calls != 0
}

func (s *service) resetFailures() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.failures)
}
