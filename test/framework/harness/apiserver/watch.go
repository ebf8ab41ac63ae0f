package apiserver

import (
	"encoding/json"
	"net/http"
	"strconv"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// event is a watch event. Its resource version is its 1-based index in Server.events.
type event struct {
	kind, resource string
	object         object
}

// notify records an event and wakes the watches. The caller must hold s.mu.
func (s *Server) notify(kind, resource string, o object) {
	s.events = append(s.events, event{kind, resource, o})
	close(s.changed)
	s.changed = make(chan struct{})
}

// send writes the event to a watch response.
func (e *event) send(w http.ResponseWriter, version int) {
	var content map[string]any
	if err := json.Unmarshal(e.object.json, &content); err != nil {
		panic(err) // Add has already parsed this JSON.
	}
	content["metadata"].(map[string]any)["resourceVersion"] = strconv.Itoa(version)
	_ = json.NewEncoder(w).Encode(map[string]any{"type": e.kind, "object": content}) // The client may have disconnected.
}

// watch streams events until timeoutSeconds have passed or the client disconnects. Like older API servers, it
// rejects sendInitialEvents, which makes clients fall back to a list followed by a watch.
func (s *Server) watch(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	at, ok := s.resolveTarget(w, r)
	s.mu.Unlock()
	if !ok {
		return
	}
	if r.URL.Query().Get("sendInitialEvents") == "true" {
		writeError(w, apierrors.NewInvalid(schema.GroupKind{Kind: "ListOptions"}, "", nil))
		return
	}
	w.Header().Set("Content-Type", "application/json")
	next, _ := strconv.Atoi(r.URL.Query().Get("resourceVersion"))
	var timeout <-chan time.Time
	if seconds, err := strconv.Atoi(r.URL.Query().Get("timeoutSeconds")); err == nil {
		timeout = time.After(time.Duration(seconds) * time.Second)
	}
	for {
		s.mu.Lock()
		events, changed := s.events[next:], s.changed
		s.mu.Unlock()
		for _, e := range events {
			next++
			if e.resource == at.kind.Resource && (at.namespace == "" || at.namespace == e.object.namespace) {
				e.send(w, next)
			}
		}
		_ = http.NewResponseController(w).Flush()
		select {
		case <-changed:
		case <-timeout:
			return
		case <-s.testEnded:
			return
		case <-r.Context().Done():
			return
		}
	}
}
