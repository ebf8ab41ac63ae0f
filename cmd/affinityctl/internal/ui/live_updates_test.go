package ui

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// parseUpdate returns the update in a line of an event stream, or false if the line has none.
func parseUpdate(t *testing.T, line string) (u update, found bool) {
	text, found := strings.CutPrefix(line, "data: ")
	if found {
		if err := json.Unmarshal([]byte(text), &u); err != nil {
			t.Error(err)
		}
	}
	return u, found
}

// keepOpen returns the updates that a page receives while it is open for a duration.
func keepOpen(t *testing.T, handler http.Handler, target string, duration time.Duration) (updates []update) {
	ctx, stop := context.WithTimeout(t.Context(), duration)
	defer stop()
	w := call(handler, http.MethodGet, target, "", func(r *http.Request) {
		*r = *r.WithContext(ctx)
		r.Header.Set("Accept", "text/event-stream")
	})
	for line := range strings.Lines(w.Body.String()) {
		if u, found := parseUpdate(t, line); found {
			updates = append(updates, u)
		}
	}
	return updates
}

func newLiveHandler(backend Backend) http.Handler {
	return New(Config{Backend: backend, Token: token, LogError: func(string) {}})
}

// scriptedBackend is a fakeBackend whose command "nodes" calls a function with the number of the run.
type scriptedBackend struct {
	fakeBackend
	runs  atomic.Int32
	nodes func(run int32, normal Result) Result
}

func newScriptedBackend(nodes func(run int32, normal Result) Result) *scriptedBackend {
	return &scriptedBackend{fakeBackend: fakeBackend{says: map[string]string{"access": "{}", "nodes": twoNodes}}, nodes: nodes}
}

func (s *scriptedBackend) Run(ctx context.Context, user User, request Request) Result {
	result := s.fakeBackend.Run(ctx, user, request)
	if request.Command != "nodes" {
		return result
	}
	return s.nodes(s.runs.Add(1), result)
}

// A report can change although no object does, for example when a Lease expires.
func TestStream_RefreshesPredictionsOnAQuietCluster(t *testing.T) {
	for target, command := range map[string]string{"/": "status", "/preview?manifest=a": "preview", "/impact?manifest=a": "impact", "/drain?node=a": "drain"} {
		synctest.Test(t, func(t *testing.T) {
			backend := &fakeBackend{says: map[string]string{"access": "{}", "nodes": twoNodes, command: "{}"}}
			updates := keepOpen(t, newLiveHandler(backend), target, 3*quietPause+time.Second)

			runs := strings.Count(strings.Join(backend.asked, "\n"), command+" ")
			if len(updates) != 4 || runs != 4 {
				t.Fatalf("%s: %d updates and %d runs", target, len(updates), runs)
			}
			if first, last := updates[0], updates[3]; first.HTML == "" || last.HTML != "" || last.At == first.At || last.Lost != "" {
				t.Errorf("%s: the first update is %+v, and the last %+v", target, first, last)
			}
		})
	}
}

func TestStream_PagesShareTheRunsOfASlowCommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const took = 8 * time.Second
		backend := newScriptedBackend(func(_ int32, normal Result) Result {
			time.Sleep(took)
			return normal
		})
		handler := newLiveHandler(backend)
		go keepOpen(t, handler, "/nodes?sort=cpu", 90*time.Second)
		updates := keepOpen(t, handler, "/nodes", 90*time.Second)

		if runs := backend.runs.Load(); runs != 5 || len(updates) != 5 { // one in every refreshInterval
			t.Errorf("%d runs and %d updates", runs, len(updates))
		}
		for _, u := range updates {
			if u.AgeMillis != took.Milliseconds() {
				t.Errorf("the data of an update is %d ms old", u.AgeMillis)
			}
		}
	})
}

func TestStream_ReportsFailuresAndRecovers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := newScriptedBackend(func(run int32, normal Result) Result {
			return []Result{normal, {Error: "--class: no connection"}, {Error: "not found", NotFound: &source.NotFoundError{Object: "Node a"}}, normal}[run-1]
		})
		got := keepOpen(t, newLiveHandler(backend), "/nodes", 3*quietPause+time.Second)

		if len(got) != 4 || got[1] != (update{Lost: "class: no connection"}) || got[2].Deleted != "Node a" || got[3].HTML == "" {
			t.Errorf("%+v", got)
		}
	})
}

func TestErrorPage_RetriesWhatMayPass(t *testing.T) {
	for name, tt := range map[string]struct {
		target  string
		result  Result
		retries bool
	}{
		"a missing permission":         {"/nodes", Result{Forbidden: "nodes"}, true},
		"a missing object":             {"/nodes?class=a", Result{NotFound: &source.NotFoundError{}}, true},
		"any other error of a command": {"/nodes", Result{Error: "the class has no nodes"}, true},
		"a malformed manifest":         {"/nodes", Result{Error: "invalid", IsRejected: true}, false},
		"an invalid field":             {"/drain?node=a&parallel=x", Result{}, false},
		"an unknown path":              {"/nowhere", Result{}, false},
	} {
		handler := newLiveHandler(newScriptedBackend(func(int32, Result) Result { return tt.result }))
		if page := call(handler, http.MethodGet, tt.target, "", nil).Body.String(); strings.Contains(page, "data-retry") != tt.retries {
			t.Errorf("%s: %s", name, page)
		}
	}
}
