package listcache

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"
)

func statusJSON(code int, reason metav1.StatusReason) string {
	return fmt.Sprintf(`{"apiVersion":"v1","kind":"Status","status":"Failure","code":%d,"reason":%q,"message":"injected"}`, code, reason)
}

// failWith returns a fault that responds with a Status. retryAfter is the value of the header, or "" for none.
func failWith(code int, reason metav1.StatusReason, retryAfter string) http.RoundTripper {
	return roundTripFunc(func(request *http.Request) (*http.Response, error) {
		header := http.Header{"Content-Type": {"application/json"}, "Retry-After": {retryAfter}}
		return newResponse(request, code, header, []byte(statusJSON(code, reason))), nil
	})
}

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(request *http.Request) (*http.Response, error) { return f(request) }

var (
	throttled     = failWith(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, "1")
	expired       = failWith(http.StatusGone, metav1.StatusReasonExpired, "")
	internalError = failWith(http.StatusInternalServerError, metav1.StatusReasonInternalError, "")
	refused       = roundTripFunc(func(*http.Request) (*http.Response, error) { return nil, syscall.ECONNREFUSED })
)

// transientWatchFaults are the ways in which an overloaded or restarting API server fails a watch.
var transientWatchFaults = map[string]http.RoundTripper{
	"429":                     throttled,
	"429 without Retry-After": failWith(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, ""),
	"503":                     failWith(http.StatusServiceUnavailable, metav1.StatusReasonServiceUnavailable, ""),
	"connection refused":      refused,
	"429 as an event":         watchBody(`{"type":"ERROR","object":` + statusJSON(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests) + "}"),
	"truncated event":         watchBody(`{"type":"ADDED","obj`),
}

func watchBody(body string) http.RoundTripper {
	return roundTripFunc(func(request *http.Request) (*http.Response, error) {
		return newResponse(request, http.StatusOK, http.Header{}, []byte(body)), nil
	})
}

func TestCache_RetriesAThrottledSecondPage(t *testing.T) {
	var firstPages, secondPages atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const page = `{"apiVersion":"example.com/v1","kind":"WidgetList","metadata":{"resourceVersion":"1","continue":%q},"items":[%s]}`
		w.Header().Set("Content-Type", "application/json")
		query := r.URL.Query()
		isSelected := query.Get("labelSelector") == "a=1" && query.Get("fieldSelector") == "b=2"
		switch {
		case r.URL.Path != "/apis/example.com/v1/namespaces/shop/widgets", !isSelected, query.Has("watch"), r.Header.Get("Authorization") != "Bearer jane":
			w.WriteHeader(http.StatusForbidden)
		case query.Get("continue") == "":
			firstPages.Add(1)
			fmt.Fprintf(w, page, "next", pod("shop", "db"))
		case secondPages.Add(1) == 1:
			w.Header().Set("Retry-After", "1")
			w.WriteHeader(http.StatusTooManyRequests)
			fmt.Fprint(w, statusJSON(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests))
		default:
			fmt.Fprintf(w, page, "", pod("shop", "web"))
		}
	}))
	defer server.Close()

	config := &rest.Config{Host: server.URL, BearerToken: "jane"}
	reader, err := New(plenty).NewReader("jane", config)
	if err != nil {
		t.Fatal(err)
	}
	reader.Intercept(config)

	widgets := dynamic.NewForConfigOrDie(config).Resource(schema.GroupVersionResource{Group: "example.com", Version: "v1", Resource: "widgets"})
	list, err := widgets.Namespace("shop").List(t.Context(), metav1.ListOptions{LabelSelector: "a=1", FieldSelector: "b=2"})
	if err != nil {
		t.Fatal(err)
	}
	if len(list.Items) != 2 || firstPages.Load() != 1 || secondPages.Load() != 2 {
		t.Errorf("%d objects after %d requests for the first page and %d for the second", len(list.Items), firstPages.Load(), secondPages.Load())
	}

	// A response without a Status reaches the command as it would without the cache.
	_, got := widgets.List(t.Context(), metav1.ListOptions{})
	if !apierrors.IsForbidden(got) || !apierrors.IsUnexpectedServerError(got) {
		t.Errorf("got %#v", got)
	}
}

func TestCache_DoesNotMultiplyRetries(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.pageFault, f.faultsLeft = throttled, 1000
		began := time.Now()
		f.expect("TooManyRequests", 1)
		if took := time.Since(began); took != 10*time.Second {
			t.Errorf("the command took %s, want client-go's 10 retries of a second", took)
		}
	})
}

func TestCache_RestartsAListWithAnExpiredContinueTokenOnce(t *testing.T) {
	for faults, want := range map[int]string{1: "db jane web", 2: "Expired"} {
		runFixture(t, plenty, func(f fixture) {
			f.pageFault, f.faultsLeft = expired, faults
			f.expect(want, 2)
		})
	}
}

func TestCache_BacksOffFromAFailingList(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		backoffs := []time.Duration{1, 2, 4, 8, 16, 30, 30}
		f.pageFault, f.faultsLeft = internalError, len(backoffs)
		for i, seconds := range backoffs {
			f.expect("InternalError", i+1)
			time.Sleep(seconds*time.Second - time.Millisecond)
			f.expect("InternalError", i+1)
			time.Sleep(time.Millisecond)
		}
		f.expect("db jane web", len(backoffs)+1)
	})
}

func TestCache_RecoversFromARestartDuringAList(t *testing.T) {
	runFixture(t, plenty, func(f fixture) {
		f.pageFault, f.faultsLeft = refused, 1
		f.expect(`Get "https://cluster.invalid/prefix/api/v1/pods?limit=1": connection refused`, 1)
		time.Sleep(time.Second)
		f.expect("db jane web", 2)
	})
}

func TestCache_ResumesAWatch(t *testing.T) {
	for name, fault := range transientWatchFaults {
		t.Run(name, func(t *testing.T) {
			runFixture(t, plenty, func(f fixture) {
				f.expect("db jane web", 1)
				f.set(func() { f.watchFault, f.faultsLeft = fault, 8 })
				time.Sleep(watchDuration + 5*time.Second)
				if age := time.Since(f.expect("db jane web", 1).At); age != 5*time.Second {
					t.Errorf("5s after the watch has ended, the list is %s old", age)
				}

				// The retries do not shorten the next watch.
				time.Sleep(watchDuration + time.Second)
				if age := time.Since(f.expect("db jane web", 1).At); age != 0 {
					t.Errorf("the list is %s old, so its watch has not resumed", age)
				}
				if t.Failed() {
					return // without a watch, sending an event would block
				}
				f.events <- `{"type":"ADDED","object":` + pod("shop", "new") + "}"
				f.expect("db jane new web", 1)
			})
		})
	}
}

func TestCache_DropsAListWhoseWatchDoesNotResume(t *testing.T) {
	for name, fault := range transientWatchFaults {
		t.Run(name, func(t *testing.T) {
			runFixture(t, plenty, func(f fixture) {
				version := f.expect("db jane web", 1)
				f.set(func() { f.watchFault, f.faultsLeft = fault, 1000 })
				time.Sleep(watchDuration + listInterval)
				if synctest.Wait(); !version.HasChanged() {
					t.Error("the list is still cached")
				}
			})
		})
	}
}

func TestCache_FollowsPermissionsWhileAWatchIsRetried(t *testing.T) {
	for name, fault := range map[string]http.RoundTripper{
		"long Retry-After":   failWith(http.StatusTooManyRequests, metav1.StatusReasonTooManyRequests, "60"),
		"connection refused": refused,
	} {
		t.Run(name, func(t *testing.T) {
			runFixture(t, plenty, func(f fixture) {
				f.expect("db jane web", 1)
				f.set(func() { f.forbidList, f.watchFault, f.faultsLeft = true, fault, 1000 })
				time.Sleep(listInterval)
				f.expect("Forbidden", 1)
			})
		})
	}
}
