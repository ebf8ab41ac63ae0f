package listcache

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

// This file lists and watches a collection on the API server.

const (
	// watchDuration is the time after which the API server ends a watch.
	watchDuration = 20 * time.Second
	// watchTimeout is the time after which a watch that has not ended counts as a connection that hangs.
	watchTimeout = watchDuration + 5*time.Second
	// maxErrorBytes limits the body of an error response.
	maxErrorBytes = 64 << 10
)

// lenient accepts all JSON that the API server sends. It may serve two map keys that are not valid UTF-8 as the same name.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// api reads one collection with one user's credentials.
type api struct {
	collection
	server    url.URL
	transport http.RoundTripper
	timeout   time.Duration // for one page
}

func newAPI(config *rest.Config, c collection) (*api, error) {
	server, _, err := rest.DefaultServerUrlFor(config)
	if err != nil {
		return nil, err
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		return nil, err
	}
	return &api{collection: c, server: *server, transport: transport, timeout: config.Timeout}, nil
}

// statusError is a response with a status other than 200. A Reader passes it on to its client unchanged.
type statusError struct {
	code   int
	header http.Header
	body   []byte
}

func (e *statusError) Error() string { return http.StatusText(e.code) }

// get returns the body of a successful response.
func (a *api) get(query url.Values, timeout time.Duration) (io.ReadCloser, error) {
	// Several commands may wait for the response, so none of them may cancel it.
	request, err := http.NewRequestWithContext(context.Background(), http.MethodGet, a.url(a.server, query), http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Accept", "application/json")
	response, err := send(a.transport, request, timeout)
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}

	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxErrorBytes))
	if err != nil {
		return nil, err
	}
	return nil, &statusError{response.StatusCode, response.Header, body}
}

// send is like RoundTrip, with a timeout that includes reading the body.
func send(transport http.RoundTripper, request *http.Request, timeout time.Duration) (*http.Response, error) {
	client := http.Client{Transport: transport, Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		return nil, failed.Err // the command's own client adds the URL
	}
	return response, err
}

// listHead is a list without its items.
type listHead struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		ResourceVersion string `json:"resourceVersion"`
		Continue        string `json:"continue,omitempty"`
	} `json:"metadata"`
}

// readPage calls visit with each object of a page, while it reads the response. text is valid only until visit returns.
func (a *api) readPage(continueToken string, visit func(text []byte) error) (listHead, error) {
	query := url.Values{"limit": {strconv.Itoa(feed.Page)}}
	if continueToken != "" {
		query.Set("continue", continueToken)
	}
	body, err := a.get(query, a.timeout)
	if err != nil {
		return listHead{}, err
	}
	defer body.Close()

	type streamed struct{} // has no content, because its unmarshaler passes the JSON to visit
	var page struct {
		listHead
		Items []streamed `json:"items"`
	}
	visitItem := json.UnmarshalFunc(func(text []byte, _ *streamed) error { return visit(text) })
	err = json.UnmarshalRead(body, &page, lenient, json.WithUnmarshalers(visitItem))
	return page.listHead, err
}

// watch calls visit for each event after a resourceVersion. It returns nil if the API server ends the watch.
func (a *api) watch(resourceVersion string, visit func(event watch.EventType, text []byte) error) error {
	body, err := a.get(url.Values{
		"watch":               {"true"},
		"allowWatchBookmarks": {"true"},
		"resourceVersion":     {resourceVersion},
		"timeoutSeconds":      {strconv.Itoa(int(watchDuration.Seconds()))},
	}, watchTimeout)
	if err != nil {
		return err
	}
	defer body.Close()

	events := jsontext.NewDecoder(body, lenient)
	for {
		var event struct {
			Type   watch.EventType `json:"type"`
			Object jsontext.Value  `json:"object"`
		}
		switch err := json.UnmarshalDecode(events, &event); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case event.Type == watch.Error:
			return fmt.Errorf("the watch has failed: %s", event.Object)
		}
		if err := visit(event.Type, event.Object); err != nil {
			return err
		}
	}
}
