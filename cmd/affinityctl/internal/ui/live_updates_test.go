package ui

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// watchedBackend is a fakeBackend whose watch notifications the test controls.
type watchedBackend struct {
	*fakeBackend
	changes chan error
}

func (c *watchedBackend) Watch(ctx context.Context, _ User, _ []string, changed func(time.Time, error)) {
	for {
		select {
		case err := <-c.changes:
			changed(time.Now(), err)
		case <-ctx.Done():
			return
		}
	}
}

// openStream opens the event stream of /nodes, and returns a function that reads the next update.
func openStream(t *testing.T, source Backend) func() update {
	t.Helper()
	server := httptest.NewServer(New(Config{Backend: source, LogError: func(string) {}}))
	t.Cleanup(server.Close)
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/nodes", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("Accept", "text/event-stream")
	request.Header.Set("Authorization", "Bearer jane")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	lines := bufio.NewScanner(response.Body)
	lines.Buffer(nil, 1<<20)
	return func() (got update) {
		for lines.Scan() {
			if text, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				if err := json.Unmarshal([]byte(text), &got); err != nil {
					t.Fatal(err)
				}
				return got
			}
		}
		t.Fatalf("the stream ended: %v", lines.Err())
		return got
	}
}

// churningBackend reports several changes during the first command of its view.
type churningBackend struct {
	*watchedBackend
	once sync.Once
}

func (r *churningBackend) Run(ctx context.Context, user User, request Request) Result {
	if request.Command == "nodes" {
		r.once.Do(func() {
			for range 5 {
				r.changes <- nil
			}
		})
	}
	return r.watchedBackend.Run(ctx, user, request)
}

func TestStream_ChangesDuringFirstQuery(t *testing.T) {
	next := openStream(t, &churningBackend{watchedBackend: &watchedBackend{&fakeBackend{says: map[string]string{"nodes": twoNodes}}, make(chan error)}})
	if got := next(); !strings.Contains(got.HTML, ">a</a>") {
		t.Errorf("%+v", got)
	}
}

func TestStream_ReportsChangeAndWatchFailure(t *testing.T) {
	source := &watchedBackend{&fakeBackend{says: map[string]string{"nodes": twoNodes}}, make(chan error)}
	next := openStream(t, source)
	if got := next(); !strings.Contains(got.HTML, ">a</a>") {
		t.Errorf("at first: %+v", got)
	}
	source.mu.Lock()
	source.says["nodes"] = strings.ReplaceAll(twoNodes, `"name":"a"`, `"name":"newcomer"`)
	source.mu.Unlock()
	source.changes <- nil
	if got := next(); !strings.Contains(got.HTML, "newcomer") {
		t.Errorf("after a change: %+v", got)
	}
	source.changes <- errors.New("the cluster is unavailable")
	if got := next(); got.Lost != "the cluster is unavailable" || got.HTML != "" {
		t.Errorf("after a loss: %+v", got)
	}
}

// hourOldRequest returns a request for /nodes that was rendered an hour ago, with a backend that
// fails.
func hourOldRequest(ctx context.Context, lost error) (*viewRequest, *watchSignal) {
	page, signal := &server{results: newResultCache(Config{Backend: &fakeBackend{}})}, &watchSignal{pending: make(chan struct{}, 1)}
	nodesView := &views[slices.IndexFunc(views, func(v view) bool { return v.path == "/nodes" })]
	req := page.newViewRequest(httptest.NewRequestWithContext(ctx, http.MethodGet, "/nodes", http.NoBody), nodesView)
	req.at = req.at.Add(-time.Hour)
	signal.notify(time.Now(), lost)
	return req, signal
}

func TestRefresh_FailureKeepsTimestamp(t *testing.T) {
	req, signal := hourOldRequest(t.Context(), nil)
	want := update{At: req.at.Format(time.TimeOnly), Lost: "the cluster is unavailable"}
	for range 2 {
		if got := req.refresh(signal, time.Time{}); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
	}
}

func TestRefresh_WatchFailureSkipsCooldown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		req, signal := hourOldRequest(t.Context(), errors.New("lost"))
		req.took = time.Hour
		began := time.Now()
		if got := req.refresh(signal, time.Time{}); got.Lost != "lost" || time.Since(began) > 0 {
			t.Errorf("%+v after %s", got, time.Since(began))
		}
	})
}

func TestRefresh_ReusesResultsNewerThanChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		req, signal := hourOldRequest(t.Context(), nil)
		source := &fakeBackend{says: map[string]string{"nodes": twoNodes}}
		req.results = newResultCache(Config{Backend: source})
		for want := 1; want <= 2; want++ {
			time.Sleep(time.Minute)
			signal.notify(time.Now(), nil)
			for range 2 { // like two browser tabs
				if got := req.refresh(signal, time.Time{}); got.HTML == "" || len(source.asked) != want {
					t.Errorf("%d queries after %d changes: %+v", len(source.asked), want, got.Lost)
				}
			}
		}
	})
}

// hangingBackend loses the cluster during its first command, which then hangs.
type hangingBackend struct {
	*watchedBackend
	ended <-chan struct{}
}

func (h *hangingBackend) Run(ctx context.Context, user User, request Request) Result {
	if request.Command == "nodes" {
		h.changes <- errors.New("no answer")
		<-h.ended
	}
	return h.watchedBackend.Run(ctx, user, request)
}

func TestStream_ReportsLossWhileRefreshHangs(t *testing.T) {
	next := openStream(t, &hangingBackend{&watchedBackend{&fakeBackend{}, make(chan error)}, t.Context().Done()})
	if got := next(); got.Lost != "no answer" {
		t.Errorf("%+v", got)
	}
}
