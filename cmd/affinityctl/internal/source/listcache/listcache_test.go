package listcache

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
)

// fakeAPI serves Pods in memory, so that the tests can use a fake clock. Each user sees a Pod of their own.
type fakeAPI struct {
	events chan string // for the open watch

	mu                      sync.Mutex
	lists, watches          int // requests that were allowed
	forbidList, forbidWatch bool
	hangs                   bool // a watch never ends

	// These answer the next faultsLeft requests for a second page or for a watch.
	pageFault, watchFault http.RoundTripper
	faultsLeft            int
}

func pod(namespace, name string) string {
	return fmt.Sprintf(`{"metadata":{"namespace":%q,"name":%q,"resourceVersion":"2"}}`, namespace, name)
}

func (f *fakeAPI) RoundTrip(request *http.Request) (*http.Response, error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	respond := func(code int, body string) *http.Response {
		return newResponse(request, code, http.Header{"Content-Type": {"application/json"}}, []byte(body))
	}
	isWatch := request.URL.Query().Has("watch")
	switch {
	case !strings.HasPrefix(request.URL.Path, "/prefix/api/v1/"):
		return respond(http.StatusNotFound, "{}"), nil
	case f.faultsLeft > 0 && f.watchFault != nil && isWatch:
		f.faultsLeft--
		return f.watchFault.RoundTrip(request)
	case f.faultsLeft > 0 && f.pageFault != nil && request.URL.Query().Has("continue"):
		f.faultsLeft--
		return f.pageFault.RoundTrip(request)
	case isWatch && f.forbidWatch, !isWatch && f.forbidList:
		return respond(http.StatusForbidden, `{"apiVersion":"v1","kind":"Status","status":"Failure","reason":"Forbidden","code":403,"message":"not for you"}`), nil
	case isWatch:
		f.watches++
		response := respond(http.StatusOK, "")
		body, events := io.Pipe()
		response.Body = body
		go f.stream(request.Context(), events, f.hangs)
		return response, nil
	}

	const page = `{"apiVersion":"v1","kind":"PodList","metadata":{"resourceVersion":"1","continue":%q},"items":[%s]}`
	if request.URL.Query().Get("continue") == "" {
		f.lists++
		user := strings.TrimPrefix(request.Header.Get("Authorization"), "Bearer ")
		return respond(http.StatusOK, fmt.Sprintf(page, "next", pod("shop-2", "db")+","+pod("shop", user))), nil
	}
	return respond(http.StatusOK, fmt.Sprintf(page, "", pod("shop", "web"))), nil
}

func (f *fakeAPI) stream(ctx context.Context, events *io.PipeWriter, hangs bool) {
	var end <-chan time.Time
	if !hangs {
		end = time.After(watchDuration)
	}
	for {
		select {
		case event := <-f.events:
			fmt.Fprintln(events, event)
		case <-end:
			events.Close()
			return
		case <-ctx.Done():
			events.CloseWithError(ctx.Err())
			return
		}
	}
}

func (f *fakeAPI) set(change func()) {
	synctest.Wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	change()
}

type fixture struct {
	*fakeAPI
	t     *testing.T
	cache *Cache
}

func runFixture(t *testing.T, maxBytes int64, test func(f fixture)) {
	synctest.Test(t, func(t *testing.T) {
		f := fixture{&fakeAPI{events: make(chan string)}, t, New(maxBytes)}
		test(f)

		// Every list must end by itself, and return its memory.
		time.Sleep(2 * idleTimeout)
		if synctest.Wait(); f.cache.freeBytes.Load() != maxBytes || len(f.cache.lists) > 0 {
			t.Errorf("the idle cache has %d lists and %d bytes", len(f.cache.lists), maxBytes-f.cache.freeBytes.Load())
		}
	})
}

// command returns the Reader of a new command, and the configuration of its clients.
func (f fixture) command(user string) (*Reader, *rest.Config) {
	synctest.Wait()
	config := &rest.Config{Host: "https://cluster.invalid/prefix", BearerToken: user, Transport: f.fakeAPI, Timeout: time.Minute, QPS: -1}
	reader, err := f.cache.NewReader(user, config)
	if err != nil {
		f.t.Fatal(err)
	}
	reader.Intercept(config)
	return reader, config
}

// list runs a command that lists Pods, one on each page. It returns their names, or the reason of the error.
func (f fixture) list(user, namespace, fieldSelector string) (string, Version) {
	reader, config := f.command(user)
	var names []string
	for options := (metav1.ListOptions{Limit: 1, FieldSelector: fieldSelector}); ; {
		page, err := typedcorev1.NewForConfigOrDie(config).Pods(namespace).List(f.t.Context(), options)
		if err != nil {
			return cmp.Or(string(apierrors.ReasonForError(err)), err.Error()), reader.Version()
		}
		for i := range page.Items {
			names = append(names, page.Items[i].Name)
		}
		if options.Continue = page.Continue; page.Continue == "" {
			return strings.Join(names, " "), reader.Version()
		}
	}
}

// expect lists all of Jane's Pods, and checks the result and the number of lists that have reached the API server.
func (f fixture) expect(want string, lists int) Version {
	f.t.Helper()
	got, version := f.list("jane", "", "")
	f.set(func() {
		if got != want || f.lists != lists {
			f.t.Errorf("got %q after %d lists, want %q after %d", got, f.lists, want, lists)
		}
	})
	return version
}

const plenty = 1 << 30

func TestCache_ListsABusyClusterOnce(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		before := f.expect("db jane web", 1)
		for range 10 {
			time.Sleep(11 * time.Second)
			f.events <- `{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"3"}}}`
			if synctest.Wait(); before.HasChanged() {
				f.t.Error("a bookmark or a new watch counts as a change")
			}

			f.events <- `{"type":"ADDED","object":` + pod("shop", "new") + "}"
			f.events <- `{"type":"MODIFIED","object":` + pod("shop", "web") + "}"
			f.expect("db jane new web", 1)
			f.events <- `{"type":"DELETED","object":` + pod("shop", "new") + "}"
			after := f.expect("db jane web", 1)
			if !before.HasChanged() || time.Since(after.At) > 0 {
				f.t.Errorf("changed: %t, age: %s", before.HasChanged(), time.Since(after.At))
			}
			before = after
		}
	})
}

func TestCache_SharesAListBetweenItsForms(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.expect("db jane web", 1)
		if got, _ := f.list("jane", "shop", ""); got != "jane web" {
			f.t.Errorf("one namespace: %q", got)
		}
		_, config := f.command("jane")
		partial, err := metadata.NewForConfigOrDie(config).Resource(corev1.SchemeGroupVersion.WithResource("pods")).List(f.t.Context(), metav1.ListOptions{})
		if err != nil || len(partial.Items) != 3 {
			f.t.Errorf("only the metadata: %v, %v", partial, err)
		}
		for _, contentType := range []string{runtime.ContentTypeJSON, runtime.ContentTypeProtobuf} {
			result := typedcorev1.NewForConfigOrDie(config).RESTClient().Get().Resource("pods").SetHeader("Accept", contentType).Do(f.t.Context())
			var got string
			var pods corev1.PodList
			if err := result.ContentType(&got).Into(&pods); err != nil || got != contentType || len(pods.Items) != 3 || pods.Items[2].Namespace != "shop" {
				f.t.Errorf("asked for %s, got %s: %v, %v", contentType, got, pods, err)
			}
		}
		f.expect("db jane web", 1)

		f.list("jane", "", "a=1,b=2")
		f.list("jane", "", "b=2,a=1")
		f.expect("db jane web", 2)
	})
}

func TestCache_SeparatesUsers(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.expect("db jane web", 1)
		if got, _ := f.list("joe", "", ""); got != "db joe web" {
			f.t.Errorf("Joe gets %q", got)
		}
		f.set(func() { f.forbidList = true })
		if got, _ := f.list("eve", "shop", ""); got != "Forbidden" {
			f.t.Errorf("Eve gets %q", got)
		}
	})
}

func TestCache_IdleMakesNoRequests(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.expect("db jane web", 1)
		time.Sleep(time.Hour)
		f.set(func() {
			if most := int(idleTimeout/watchDuration) + 1; f.lists != 1 || f.watches > most {
				f.t.Errorf("%d lists and %d watches", f.lists, f.watches)
			}
		})
	})
}

func TestCache_WithoutAWatchListsOncePerInterval(t *testing.T) {
	for name, fault := range map[string]func(f fixture){
		"forbidden": func(f fixture) { f.forbidWatch = true },
		"hanging":   func(f fixture) { f.hangs = true },
	} {
		t.Run(name, func(t *testing.T) {
			runFixture(t, plenty, func(f fixture) {
				fault(f)
				for lists := 1; lists <= 3; lists++ {
					first := f.expect("db jane web", lists)
					time.Sleep(listInterval - time.Second)
					if last := f.expect("db jane web", lists); !last.At.Equal(first.At) || last.HasChanged() {
						f.t.Errorf("the same list seems %s newer, changed: %t", last.At.Sub(first.At), last.HasChanged())
					}
					time.Sleep(time.Second)
					if synctest.Wait(); !first.HasChanged() {
						f.t.Error("the list has expired without notice")
					}
				}
			})
		})
	}
}

func TestCache_ListsAgainAfterAnExpiredWatch(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.expect("db jane web", 1)
		time.Sleep(listInterval)
		f.events <- `{"type":"ERROR","object":{"kind":"Status","code":410}}`
		f.expect("db jane web", 2)
	})
}

func TestCache_FollowsPermissions(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.set(func() { f.forbidList, f.forbidWatch = true, true })
		f.expect("Forbidden", 0)
		f.set(func() { f.forbidList, f.forbidWatch = false, false })
		f.expect("db jane web", 1)

		f.set(func() { f.forbidList, f.forbidWatch = true, true })
		time.Sleep(listInterval)
		f.expect("Forbidden", 1)
	})
}

func TestCache_PassesOnWhatDoesNotFit(t *testing.T) {
	for maxBytes, attempts := range map[int64]int{listOverheadBytes - 1: 0, listOverheadBytes + 1: 1} {
		runFixture(t, maxBytes, func(f fixture) {
			f.expect("db jane web", attempts+1)
			f.expect("db jane web", attempts+2)
		})
	}
}
