package ui

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// changing is a cluster of which the test says when it changes.
type changing struct {
	*fakeBackend
	changes chan error
}

func (c *changing) Watch(ctx context.Context, _ User, _ []string, changed func(time.Time, error)) {
	for {
		select {
		case err := <-c.changes:
			changed(time.Now(), err)
		case <-ctx.Done():
			return
		}
	}
}

// listen opens the stream of the nodes, and gives what reads its next news.
func listen(t *testing.T, source Backend) func() update {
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
	return func() (told update) {
		for lines.Scan() {
			if text, ok := strings.CutPrefix(lines.Text(), "data: "); ok {
				if err := json.Unmarshal([]byte(text), &told); err != nil {
					t.Fatal(err)
				}
				return told
			}
		}
		t.Fatalf("the stream ended: %v", lines.Err())
		return told
	}
}

// restless is a cluster that changes several times while it is read first.
type restless struct {
	*changing
	once sync.Once
}

func (r *restless) Run(ctx context.Context, user User, request Request) Result {
	r.once.Do(func() {
		for range 5 {
			r.changes <- nil
		}
	})
	return r.changing.Run(ctx, user, request)
}

func TestChangesDuringTheFirstLookDoNotEndTheNews(t *testing.T) {
	next := listen(t, &restless{changing: &changing{&fakeBackend{says: map[string]string{"nodes": twoNodes}}, make(chan error)}})
	if told := next(); !strings.Contains(told.HTML, ">a</a>") {
		t.Errorf("%+v", told)
	}
}

func TestWhoLooksIsToldOfAChangeAndOfALoss(t *testing.T) {
	source := &changing{&fakeBackend{says: map[string]string{"nodes": twoNodes}}, make(chan error)}
	next := listen(t, source)
	if told := next(); !strings.Contains(told.HTML, ">a</a>") {
		t.Errorf("at first: %+v", told)
	}
	source.mu.Lock()
	source.says["nodes"] = strings.ReplaceAll(twoNodes, `"name":"a"`, `"name":"newcomer"`)
	source.mu.Unlock()
	source.changes <- nil
	if told := next(); !strings.Contains(told.HTML, "newcomer") {
		t.Errorf("after a change: %+v", told)
	}
	source.changes <- errors.New("the cluster is away")
	if told := next(); told.Lost != "the cluster is away" || told.HTML != "" {
		t.Errorf("after a loss: %+v", told)
	}
}

// drawn is a look at the nodes of a cluster that is away, which were shown an hour ago.
func drawn(ctx context.Context, lost error) (*viewRequest, *watchSignal) {
	page, heard := &server{results: newResultCache(Config{Backend: &fakeBackend{}})}, &watchSignal{pending: make(chan struct{}, 1)}
	l := page.newViewRequest(httptest.NewRequestWithContext(ctx, http.MethodGet, "/nodes", http.NoBody), &views[0])
	l.at = l.at.Add(-time.Hour)
	heard.notify(time.Now(), lost)
	return l, heard
}

func TestALookThatFailsDoesNotMakeWhatIsShownNewer(t *testing.T) {
	l, heard := drawn(t.Context(), nil)
	want := update{At: l.at.Format(time.TimeOnly), Lost: "the cluster is away"}
	for range 2 {
		if told := l.refresh(heard, time.Time{}); told != want {
			t.Errorf("%+v, want %+v", told, want)
		}
	}
}

func TestALossDoesNotWaitForTheRestAfterASlowLook(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, heard := drawn(t.Context(), errors.New("lost"))
		l.took = time.Hour
		began := time.Now()
		if told := l.refresh(heard, time.Time{}); told.Lost != "lost" || time.Since(began) > 0 {
			t.Errorf("%+v after %s", told, time.Since(began))
		}
	})
}

func TestARenewalAsksAgainOnlyWhatIsOlderThanTheLastChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, heard := drawn(t.Context(), nil)
		source := &fakeBackend{says: map[string]string{"nodes": twoNodes}}
		l.results = newResultCache(Config{Backend: source})
		for want := 1; want <= 2; want++ {
			time.Sleep(time.Minute)
			heard.notify(time.Now(), nil)
			for range 2 { // as of two tabs
				if told := l.refresh(heard, time.Time{}); told.HTML == "" || len(source.asked) != want {
					t.Errorf("%d questions after %d changes: %+v", len(source.asked), want, told.Lost)
				}
			}
		}
	})
}
