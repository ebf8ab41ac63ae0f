package apiserver

import (
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Forbid makes every read of the resources, such as "pods", fail with 403.
func (s *Server) Forbid(resources ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, resource := range resources {
		s.forbidden[resource] = true
	}
}

// ForbidLists makes lists and watches of the resources fail with 403. Gets still succeed.
func (s *Server) ForbidLists(resources ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, resource := range resources {
		s.unlisted[resource] = true
	}
}

// Before sets a function that runs before each response and can block to delay it. It may be
// called concurrently.
func (s *Server) Before(do func(*http.Request)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.before = do
}

// Refuse sets a function that can fail a request by returning an error for its path. Calls to the
// function are serialized.
func (s *Server) Refuse(by func(path string) *apierrors.StatusError) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.refuse = by
}

// Page sets the page size of lists, overriding the client's limit.
func (s *Server) Page(items int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.page = items
}
