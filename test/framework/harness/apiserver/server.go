// Package apiserver is a fake, read-only Kubernetes API server for unit tests. It serves
// discovery, gets, paginated lists and watches over HTTP on loopback. It counts requests and can
// delay, fail or forbid them.
//
// It has no admission and no controllers, and it understands only the selectors that affinityctl
// sends. Package controlplane runs the real API server.
package apiserver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// Server is a fake API server.
type Server struct {
	*httptest.Server
	testEnded <-chan struct{} // ends the watches, which would block Close

	mu        sync.Mutex
	kinds     []chains.Kind       // sorted by group
	stale     []string            // groups whose discovery fails
	objects   map[string][]object // by resource, sorted by namespace and name
	events    []event
	changed   chan struct{}                            // closed by the next event
	forbidden map[string]bool                          // by resource
	unlisted  map[string]bool                          // resources that may be read but not listed
	before    func(*http.Request)                      // can delay a request
	refuse    func(path string) *apierrors.StatusError // can fail a request
	page      int                                      // page size; 0 uses the client's limit
	asked     map[string]int                           // request count by path
	largest   int                                      // items in the largest list response
}

// object is a stored object, with the fields that selectors need.
type object struct {
	namespace, name string
	labels          map[string]string
	phase           string
	json            []byte
}

// New starts a server that serves chains.Kinds and holds the objects in documents, which is YAML
// or JSON. The server stops when the test ends.
func New(t testing.TB, documents string) *Server {
	t.Helper()
	s := &Server{
		testEnded: t.Context().Done(),
		objects:   map[string][]object{}, changed: make(chan struct{}), forbidden: map[string]bool{}, unlisted: map[string]bool{},
		before: func(*http.Request) {}, refuse: func(string) *apierrors.StatusError { return nil }, asked: map[string]int{},
	}
	// A placeholder event makes the first resource version 1. Clients give "0" a special meaning.
	s.events = []event{{}}
	s.Serve(slices.Collect(maps.Values(chains.Kinds()))...)
	found, err := manifest.Read("the cluster of the test", strings.NewReader(documents))
	if err != nil {
		t.Fatal(err)
	}
	for i := range found {
		s.Add(t, found[i].JSON)
	}
	s.Server = serveOnNewPort(s)
	t.Cleanup(s.Close)
	return s
}

var usedURLs sync.Map

// serveOnNewPort avoids the ports of earlier servers in this process. Clients cache discovery on disk by
// address, so they would see the kinds of the earlier server.
func serveOnNewPort(handler http.Handler) *httptest.Server {
	for {
		server := httptest.NewServer(handler)
		if _, used := usedURLs.LoadOrStore(server.URL, true); !used {
			return server
		}
		defer server.Close() // hold the port, so that the next attempt gets another
	}
}

// Add creates or replaces an object, given as JSON, and notifies the watches.
func (s *Server) Add(t testing.TB, text []byte) {
	t.Helper()
	var head struct {
		APIVersion, Kind string
		Metadata         struct {
			Namespace, Name string
			Labels          map[string]string
		}
		Status struct{ Phase any }
	}
	if err := json.Unmarshal(text, &head); err != nil {
		t.Fatal(err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	group := schema.FromAPIVersionAndKind(head.APIVersion, head.Kind).Group
	at := slices.IndexFunc(s.kinds, func(k chains.Kind) bool { return k.Kind == head.Kind && k.Group == group })
	if at < 0 {
		t.Fatalf("the fake API server does not serve %s %s", head.APIVersion, head.Kind)
	}
	phase, _ := head.Status.Phase.(string)
	stored, resource := object{head.Metadata.Namespace, head.Metadata.Name, head.Metadata.Labels, phase, text}, s.kinds[at].Resource
	place, found := s.search(resource, stored.namespace, stored.name)
	if found {
		s.objects[resource][place] = stored
		s.notify("MODIFIED", resource, stored)
		return
	}
	s.objects[resource] = slices.Insert(s.objects[resource], place, stored)
	s.notify("ADDED", resource, stored)
}

// search returns the index at which an object is or would be stored, and whether it exists.
func (s *Server) search(resource, namespace, name string) (int, bool) {
	return slices.BinarySearchFunc(s.objects[resource], object{namespace: namespace, name: name}, func(a, b object) int {
		return cmp.Or(cmp.Compare(a.namespace, b.namespace), cmp.Compare(a.name, b.name))
	})
}

// Remove deletes the object at a URL path and notifies the watches.
func (s *Server) Remove(path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	at, _ := s.parse(path)
	if place, found := s.search(at.kind.Resource, at.namespace, at.name); found {
		gone := s.objects[at.kind.Resource][place]
		s.objects[at.kind.Resource] = slices.Delete(s.objects[at.kind.Resource], place, place+1)
		s.notify("DELETED", at.kind.Resource, gone)
	}
}

// Config returns a client configuration without client-side rate limiting, so that tests observe
// only the limits of the code under test.
func (s *Server) Config() *rest.Config { return &rest.Config{Host: s.URL, QPS: -1} }

// Kubeconfig writes a kubeconfig with the given default namespace and returns its path.
func (s *Server) Kubeconfig(t testing.TB, namespace string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "kubeconfig")
	text := fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","clusters":[{"name":"a","cluster":{"server":%q}}],
"contexts":[{"name":"a","context":{"cluster":"a","namespace":%q}}],"current-context":"a"}`, s.URL, namespace)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
