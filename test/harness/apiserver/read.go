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

	"github.com/cozystack/affinityclass/test/harness/chains"
)

// ServeHTTP answers as an API server does.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.asked[r.URL.Path]++
	before, refused := s.before, s.refuse(r.URL.Path)
	s.mu.Unlock()
	before(r)
	switch {
	case refused != nil:
		fail(w, refused)
	case r.Method != http.MethodGet:
		fail(w, apierrors.NewMethodNotSupported(schema.GroupResource{}, r.Method))
	case r.URL.Path == "/readyz":
		fmt.Fprint(w, "ok")
	case r.URL.Query().Has("watch"):
		s.watch(w, r)
	default:
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.discover(w, r.URL.Path) {
			s.resource(w, r)
		}
	}
}

func fail(w http.ResponseWriter, err *apierrors.StatusError) {
	status := err.ErrStatus
	status.APIVersion, status.Kind = "v1", "Status"
	write(w, int(status.Code), status)
}

func write(w http.ResponseWriter, code int, value any) {
	if w.Header().Get("Content-Type") == "" {
		w.Header().Set("Content-Type", "application/json")
	}
	w.WriteHeader(code)
	if err := json.NewEncoder(w).Encode(value); err != nil {
		panic(err) // of a test's own making
	}
}

// target is what a path names.
type target struct {
	kind            chains.Kind
	namespace, name string
}

// parse reads /api/v1/namespaces/shop/pods/web and its kin.
func (s *Server) parse(path string) (target, bool) {
	for _, kind := range s.kinds {
		rest, ok := strings.CutPrefix(path, root(kind)+"/")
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

func (s *Server) resource(w http.ResponseWriter, r *http.Request) {
	at, ok := s.target(w, r)
	switch {
	case !ok:
	case at.name == "":
		s.list(w, r, at)
	default:
		s.get(w, r, at)
	}
}

// target is what a request is about; if that is nothing, or forbidden, it is told so.
func (s *Server) target(w http.ResponseWriter, r *http.Request) (target, bool) {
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
	fail(w, apierrors.NewForbidden(schema.GroupResource{Group: at.kind.Group, Resource: at.kind.Resource}, at.name, said))
	return at, false
}

func (s *Server) get(w http.ResponseWriter, r *http.Request, at target) {
	if place, found := s.place(at.kind.Resource, at.namespace, at.name); found {
		write(w, http.StatusOK, json.RawMessage(asMetadata(r, s.objects[at.kind.Resource][place].json)))
		return
	}
	fail(w, apierrors.NewNotFound(schema.GroupResource{Group: at.kind.Group, Resource: at.kind.Resource}, at.name))
}

// list gives a page; the token that continues it counts the objects looked at.
func (s *Server) list(w http.ResponseWriter, r *http.Request, at target) {
	query := r.URL.Query()
	selector, err := labels.Parse(query.Get("labelSelector"))
	if err != nil {
		fail(w, apierrors.NewBadRequest(err.Error()))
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
				break // what is selected is not counted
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
	write(w, http.StatusOK, list)
}

func wantsMetadata(r *http.Request) bool {
	return strings.Contains(r.Header.Get("Accept"), "as=PartialObjectMetadata")
}

// asMetadata is the object, or what of it was asked for.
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
