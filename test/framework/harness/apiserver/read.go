package apiserver

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// ServeHTTP serves discovery, get, list and watch requests.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.asked[r.URL.Path]++
	before, refused := s.before, s.refuse(r.URL.Path)
	s.mu.Unlock()
	before(r)
	switch {
	case refused != nil:
		writeError(w, refused)
	case r.Method != http.MethodGet:
		writeError(w, apierrors.NewMethodNotSupported(schema.GroupResource{}, r.Method))
	case r.URL.Path == "/readyz":
		fmt.Fprint(w, "ok")
	case r.URL.Query().Has("watch"):
		s.watch(w, r)
	default:
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.discover(w, r.URL.Path) {
			s.serveResource(w, r)
		}
	}
}

func writeError(w http.ResponseWriter, err *apierrors.StatusError) {
	status := err.ErrStatus
	status.APIVersion, status.Kind = "v1", "Status"
	writeJSON(w, int(status.Code), status)
}

func writeJSON(w http.ResponseWriter, code int, value any) {
	if w.Header().Get("Content-Type") == "" {
		w.Header().Set("Content-Type", "application/json")
	}
	w.WriteHeader(code)
	if err := json.NewEncoder(w).Encode(value); err != nil {
		panic(err) // Either the test's data is invalid or the client has gone.
	}
}

// target is the collection or object that a request path refers to.
type target struct {
	kind            chains.Kind
	namespace, name string
}

// parse parses a path such as /api/v1/namespaces/shop/pods/web.
func (s *Server) parse(path string) (target, bool) {
	for _, kind := range s.kinds {
		rest, ok := strings.CutPrefix(path, apiPrefix(kind)+"/")
		if !ok {
			continue
		}
		parts, at := strings.Split(rest, "/"), target{kind: kind}
		if len(parts) > 2 && parts[0] == "namespaces" {
			at.namespace, parts = parts[1], parts[2:]
		}
		if parts[0] != kind.Resource || len(parts) > 2 {
			continue
		}
		if len(parts) == 2 {
			at.name = parts[1]
		}
		return at, true
	}
	return target{}, false
}

func (s *Server) serveResource(w http.ResponseWriter, r *http.Request) {
	at, ok := s.resolveTarget(w, r)
	switch {
	case !ok:
	case at.name == "":
		s.list(w, r, at)
	default:
		s.get(w, r, at)
	}
}

// resolveTarget returns the request's target. If the target is not served or is forbidden, it
// writes the error response and returns false.
func (s *Server) resolveTarget(w http.ResponseWriter, r *http.Request) (target, bool) {
	at, served := s.parse(r.URL.Path)
	if !served {
		http.Error(w, "404 page not found", http.StatusNotFound)
		return at, false
	}
	if !s.forbidden[at.kind.Resource] && (at.name != "" || !s.unlisted[at.kind.Resource]) {
		return at, true
	}
	verb := "list"
	if at.name != "" {
		verb = "get"
	}
	said := fmt.Errorf("%s %q cannot %s resource %q in API group %q", "User", "jane", verb, at.kind.Resource, at.kind.Group)
	writeError(w, apierrors.NewForbidden(schema.GroupResource{Group: at.kind.Group, Resource: at.kind.Resource}, at.name, said))
	return at, false
}

func (s *Server) get(w http.ResponseWriter, r *http.Request, at target) {
	if place, found := s.search(at.kind.Resource, at.namespace, at.name); found {
		writeJSON(w, http.StatusOK, json.RawMessage(asMetadata(r, s.objects[at.kind.Resource][place].json)))
		return
	}
	writeError(w, apierrors.NewNotFound(schema.GroupResource{Group: at.kind.Group, Resource: at.kind.Resource}, at.name))
}

// list serves one page. The continue token is the index of the next object.
func (s *Server) list(w http.ResponseWriter, r *http.Request, at target) {
	query := r.URL.Query()
	selector, err := labels.Parse(query.Get("labelSelector"))
	if err != nil {
		writeError(w, apierrors.NewBadRequest(err.Error()))
		return
	}
	from, _ := strconv.Atoi(query.Get("continue"))
	limit, _ := strconv.Atoi(query.Get("limit"))
	limit = cmp.Or(s.page, limit)
	unfinished := query.Get("fieldSelector") != ""
	all, items, next, left := s.objects[at.kind.Resource], []json.RawMessage{}, "", 0
	for i := from; i < len(all); i++ {
		if o := all[i]; at.namespace != "" && o.namespace != at.namespace || !selector.Matches(labels.Set(o.labels)) ||
			unfinished && (o.phase == "Succeeded" || o.phase == "Failed") {
			continue
		}
		if limit > 0 && len(items) == limit {
			if next = cmp.Or(next, strconv.Itoa(i)); unfinished || !selector.Empty() {
				break // Like the real server, omit remainingItemCount for filtered lists.
			}
			left++
			continue
		}
		items = append(items, asMetadata(r, all[i].json))
	}
	s.largest = max(s.largest, len(items))
	meta := map[string]any{"continue": next, "resourceVersion": strconv.Itoa(len(s.events))}
	if left > 0 {
		meta["remainingItemCount"] = left
	}
	list := map[string]any{"apiVersion": at.kind.GroupVersion().String(), "kind": at.kind.Kind + "List", "items": items, "metadata": meta}
	if wantsMetadata(r) {
		list["apiVersion"], list["kind"] = "meta.k8s.io/v1", "PartialObjectMetadataList"
	}
	writeJSON(w, http.StatusOK, list)
}

func wantsMetadata(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "as=PartialObjectMetadata")
}

// asMetadata returns the object, reduced to PartialObjectMetadata if the client asked for that.
func asMetadata(r *http.Request, object []byte) []byte {
	if !wantsMetadata(r) {
		return object
	}
	var part struct {
		Metadata json.RawMessage `json:"metadata"`
	}
	if err := json.Unmarshal(object, &part); err != nil {
		return object
	}
	return fmt.Appendf(nil, `{"apiVersion":"meta.k8s.io/v1","kind":"PartialObjectMetadata","metadata":%s}`, part.Metadata)
}
