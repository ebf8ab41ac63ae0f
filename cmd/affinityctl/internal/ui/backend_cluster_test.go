package ui

import (
	"bufio"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// serveShop returns a stand-in API server with the objects of shopSnapshot, and a backend that reads it.
func serveShop(t *testing.T) (*apiserver.Server, *SourceBackend) {
	text, err := os.ReadFile(shopSnapshot)
	objects.Must(t, err)
	cluster := apiserver.New(t, strings.ReplaceAll(string(text), "$NOW", time.Now().UTC().Format(time.RFC3339)))

	src := source.New()
	src.KubeConfig, src.CacheDir = new(cluster.Kubeconfig(t, "")), new(t.TempDir())
	return cluster, NewSourceBackend(src, false, func(string) {})
}

// serveUI serves a handler until the test ends. It then waits for the commands, which outlive their requests and
// write to the test's directory.
func serveUI(t *testing.T, handler http.Handler) *httptest.Server {
	ui, results := httptest.NewServer(handler), handler.(*guard).page.results
	t.Cleanup(func() {
		ui.Close()
		harness.Holds(t, "the commands have ended", func() bool {
			results.mu.Lock()
			defer results.mu.Unlock()
			return len(results.inFlight) == 0
		})
	})
	return ui
}

// openPage opens the event stream of a page until the test ends, and returns its latest update.
func openPage(t *testing.T, ui *httptest.Server, target string) *atomic.Pointer[update] {
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, ui.URL+target, http.NoBody)
	objects.Must(t, err)
	request.Header.Set("Accept", "text/event-stream")
	request.AddCookie(&http.Cookie{Name: cookieName, Value: token})
	response, err := http.DefaultClient.Do(request)
	objects.Must(t, err)

	latest := &atomic.Pointer[update]{}
	latest.Store(&update{})
	go func() {
		defer response.Body.Close()
		lines := bufio.NewScanner(response.Body)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			if u, found := parseUpdate(t, lines.Text()); found && (u.HTML != "" || u.Lost != "") {
				latest.Store(&u)
			}
		}
	}()
	return latest
}

func TestSourceBackend_ListsABusyClusterOnceForAllPages(t *testing.T) {
	cluster, backend := serveShop(t)
	var mu sync.Mutex
	lists := map[string]int{} // by path and selectors
	cluster.Before(func(r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		if query := r.URL.Query(); query.Has("limit") {
			lists[r.URL.Path+" "+query.Get("fieldSelector")+query.Get("labelSelector")]++
		}
	})

	handler := newLiveHandler(backend)
	objects.Must(t, backend.Load(t.Context()))
	if Prefetch(t.Context(), handler); cluster.Reads() > 0 {
		t.Errorf("%d requests without an open page", cluster.Reads())
	}

	ui := serveUI(t, handler)
	pod := url.QueryEscape("{apiVersion: v1, kind: Pod, metadata: {name: p, namespace: shop}, spec: {containers: [{name: a, image: a}]}}")
	pages := map[string]*atomic.Pointer[update]{}
	for _, target := range []string{
		"/applications?search=added", "/", "/?namespace=shop", "/applications/shop/web", "/denials", "/namespaces", "/tenants", "/classes/dc1", "/nodes", "/nodes/node-a",
		"/drain?node=node-a", "/drain?node=node-a,node-b", "/preview?manifest=" + pod, "/impact?what=mode&of=shop&to=warn",
	} {
		pages[target] = openPage(t, ui, target)
	}

	for n := range 3 {
		name := fmt.Sprint("added-", n)
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Pod","metadata":{"namespace":"shop","name":%q},"spec":{"nodeName":"node-a"}}`, name))
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Node","metadata":{"name":%q}}`, name))
		for target, want := range map[string]string{
			"/applications?search=added": fmt.Sprintf("with %d Pod", n+1), "/nodes": name, "/drain?node=node-a": name, "/preview?manifest=" + pod: name,
		} {
			harness.Eventually(t, func() error {
				if page := pages[target].Load(); !strings.Contains(page.HTML, want) {
					return fmt.Errorf("%s lacks %s: %+v", target, want, page)
				}
				return nil
			})
		}
	}

	for target, page := range pages {
		if lost := page.Load().Lost; lost != "" {
			t.Errorf("%s: %s", target, lost)
		}
	}
	mu.Lock()
	defer mu.Unlock()
	podLists := 0
	for list, count := range lists {
		if strings.Contains(list, "/pods ") {
			podLists += count
		}
		for _, served := range chains.Kinds() { // a request for any other kind fails
			if count > 1 && strings.Contains(list, "/"+served.Resource+" ") {
				t.Errorf("%s was listed %d times", list, count)
			}
		}
	}
	if podLists != 1 {
		t.Errorf("Pods were listed %d times: %v", podLists, lists)
	}
}

func TestStream_NamesTheDeletedObject(t *testing.T) {
	cluster, backend := serveShop(t)
	ui := serveUI(t, newLiveHandler(backend))

	want := map[string]string{
		"/nodes/node-a":                "Node node-a",
		"/drain?node=node-a":           "Node node-a",
		"/drain?node=node-b,node-a":    "Node node-a",
		"/classes/dc1":                 "AffinityClass dc1",
		"/drain?class=dc1":             "AffinityClass dc1",
		"/applications?namespace=shop": "Namespace shop",

		"/impact?what=label&of=node-a&to=a%3Db": "Node node-a",
		"/impact?what=class&of=dc1&to=a%3Db":    "AffinityClass dc1",
		"/impact?what=mode&of=shop&to=warn":     "Namespace shop",
		"/impact?delete=yes&manifest=" + url.QueryEscape("{apiVersion: v1, kind: Node, metadata: {name: node-a}}"): "Node node-a",
	}
	pages := map[string]*atomic.Pointer[update]{}
	for target := range want {
		pages[target] = openPage(t, ui, target)
	}

	cluster.Remove("/api/v1/nodes/node-a")
	cluster.Remove("/apis/cozystack.io/v1alpha1/affinityclasses/dc1")
	cluster.Remove("/api/v1/namespaces/shop")
	for target, object := range want {
		harness.Eventually(t, func() error {
			if got := pages[target].Load(); got.Deleted != object {
				return fmt.Errorf("%s: deleted %q, lost %q", target, got.Deleted, got.Lost)
			}
			return nil
		})
	}
}

func TestSourceBackend_ErrorsOmitURLs(t *testing.T) {
	cluster, backend := serveShop(t)
	cluster.Before(func(r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/nodes") {
			<-r.Context().Done()
		}
	})
	backend.base.Timeout = new("1s")
	if result := backend.Run(t.Context(), User{}, nodesQuery().Request); result.Report != nil || strings.Contains(result.Error, cluster.URL) {
		t.Errorf("%+v", result)
	}
}
