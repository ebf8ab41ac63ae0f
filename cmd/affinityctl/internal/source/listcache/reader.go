package listcache

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/rest"
)

// Reader answers the list requests of one command. It takes one snapshot of each list, so that the pages of a list fit
// together. It is safe for concurrent use.
type Reader struct {
	cache  *Cache
	user   string
	config *rest.Config
	prefix string // the path in the API server's address

	mu        sync.Mutex
	snapshots map[collection]*snapshot
	uncached  map[collection]bool // lists that did not fit into the cache
	version   Version
}

// Version describes the lists that a command has read. It does not keep their objects in memory.
type Version struct {
	// At is the time of the oldest list, or the time when the Reader was created if that is earlier.
	At      time.Time
	changes []chan struct{}
}

// HasChanged reports whether one of the lists has changed since it was read.
func (v Version) HasChanged() bool {
	return slices.ContainsFunc(v.changes, func(changed chan struct{}) bool {
		select {
		case <-changed:
			return true
		default:
			return false
		}
	})
}

// Join returns the version of a result that is built from the lists of both.
func (v Version) Join(other Version) Version {
	return Version{At: slices.MinFunc([]time.Time{v.At, other.At}, time.Time.Compare), changes: slices.Concat(v.changes, other.changes)}
}

// NewReader returns a Reader that reads missing lists with config. All Readers with the same server and user share their
// lists, so user must identify the credentials in config.
func (c *Cache) NewReader(user string, config *rest.Config) (*Reader, error) {
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	return &Reader{
		cache: c, user: user, config: rest.CopyConfig(config), prefix: server.Path,
		snapshots: map[collection]*snapshot{}, uncached: map[collection]bool{}, version: Version{At: time.Now()},
	}, nil
}

// Version returns the version of the lists that were read so far.
func (r *Reader) Version() Version {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.version
}

// Intercept routes the requests of a client through the Reader.
func (r *Reader) Intercept(config *rest.Config) {
	// The first page of a list waits for all others. The timeout therefore moves from the client to each request that
	// reaches the API server.
	timeout := config.Timeout
	config.Timeout = 0
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return &transport{r, next, timeout} })
}

// transport is the http.RoundTripper of a Reader.
type transport struct {
	*Reader
	next    http.RoundTripper
	timeout time.Duration
}

func (t *transport) RoundTrip(request *http.Request) (*http.Response, error) {
	selected, isList := parseCollection(request, t.prefix)
	if !isList {
		return t.forward(request)
	}

	taken, err := t.snapshotOf(request, selected)
	if failure, ok := errors.AsType[*apierrors.StatusError](err); ok {
		return newStatusResponse(request, failure.Status())
	}
	if errors.Is(err, errFull) {
		return t.forward(request)
	}
	if err != nil {
		return nil, withoutURL(err)
	}

	contentType, page, err := taken.page(request)
	if err != nil {
		return nil, err
	}
	return newResponse(request, http.StatusOK, http.Header{"Content-Type": {contentType}}, page), nil
}

// WrappedRoundTripper lets client-go reach the underlying transport.
func (t *transport) WrappedRoundTripper() http.RoundTripper { return t.next }

// forward passes a request of the command's client on to the API server. The timeout includes reading the body.
func (t *transport) forward(request *http.Request) (*http.Response, error) {
	client := http.Client{Transport: t.next, Timeout: t.timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	return response, withoutURL(err)
}

// withoutURL removes the URL from the error of a request, because the command's client adds its own.
func withoutURL(err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return failed.Err
	}
	return err
}

// newStatusResponse encodes an error of the API server. It sets no Retry-After header, because the Cache's client has
// already retried.
func newStatusResponse(request *http.Request, status metav1.Status) (*http.Response, error) {
	status.APIVersion, status.Kind = "v1", "Status"
	body, err := json.Marshal(status)
	if err != nil {
		return nil, err
	}
	return newResponse(request, int(status.Code), http.Header{"Content-Type": {runtime.ContentTypeJSON}}, body), nil
}

func newResponse(request *http.Request, code int, header http.Header, body []byte) *http.Response {
	return &http.Response{StatusCode: code, Header: header, Body: io.NopCloser(bytes.NewReader(body)), ContentLength: int64(len(body)), Request: request}
}

// snapshotOf returns the command's snapshot of a collection, or errFull if the command must read it from the API server.
func (r *Reader) snapshotOf(request *http.Request, selected collection) (*snapshot, error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if taken := r.snapshots[selected]; taken != nil {
		return taken, nil
	}
	if r.uncached[selected] { // its continue tokens are those of the API server
		return nil, errFull
	}

	taken, err := r.cache.findOrStart(key{r.config.Host, r.user, selected}, r.config).take(request.Context(), selected.namespace)
	if err != nil {
		r.uncached[selected] = errors.Is(err, errFull)
		return nil, err
	}
	r.snapshots[selected] = taken
	r.version = r.version.Join(Version{At: taken.at, changes: []chan struct{}{taken.changed}})
	return taken, nil
}
