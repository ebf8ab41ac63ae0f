package listcache

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
)

// This file lists and watches a collection with client-go's Request.Stream, which retries after a Retry-After header.
// Request.Do would buffer a whole page, and Request.Watch reports a broken connection as the normal end of a watch.

const (
	// watchDuration is the time after which the API server ends a watch.
	watchDuration = 20 * time.Second
	// watchTimeout is the time after which a watch that has not ended counts as a connection that hangs.
	watchTimeout = watchDuration + 5*time.Second
)

// lenient accepts all JSON that the API server sends. It may serve two map keys that are not valid UTF-8 as the same name.
var lenient = json.JoinOptions(jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))

// api reads one collection with one user's credentials. Several commands may wait for its responses, so it uses none of
// their contexts.
type api struct {
	collection
	client       *rest.RESTClient
	pageTimeout  time.Duration // includes the retries; 0 means none
	authorizedAt time.Time     // when the API server last accepted a request
}

func newAPI(config *rest.Config, c collection) (*api, error) {
	pageTimeout := config.Timeout

	config = rest.CopyConfig(config)
	config.APIPath, config.GroupVersion = dynamic.LegacyAPIPathResolverFunc(c.groupVersion.WithKind("")), &c.groupVersion
	config.AcceptContentTypes, config.ContentType = runtime.ContentTypeJSON, runtime.ContentTypeJSON
	config.NegotiatedSerializer = scheme.Codecs.WithoutConversion()
	config.Timeout = 0                                   // it would also end the watches
	config.QPS = -1                                      // a list sends one request at a time
	config.WarningHandlerWithContext = rest.NoWarnings{} // each renewal of a watch would log them again

	client, err := rest.RESTClientFor(config)
	if err != nil {
		return nil, err
	}
	return &api{collection: c, client: client, pageTimeout: pageTimeout}, nil
}

// stream requests the collection, and returns the body of a successful response.
func (a *api) stream(ctx context.Context, options *metav1.ListOptions) (io.ReadCloser, error) {
	options.FieldSelector, options.LabelSelector = a.fieldSelector, a.labelSelector
	body, err := a.client.Get().
		NamespaceIfScoped(a.namespace, a.namespace != "").
		Resource(a.resource).
		SpecificallyVersionedParams(options, metav1.ParameterCodec, metav1.SchemeGroupVersion).
		Stream(ctx)
	if err == nil {
		a.authorizedAt = time.Now()
	}
	return body, err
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
	ctx := context.Background()
	if a.pageTimeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, a.pageTimeout)
		defer cancel()
	}
	body, err := a.stream(ctx, &metav1.ListOptions{Limit: feed.Page, Continue: continueToken})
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

// watch calls started when the API server has accepted the watch, and then visit for each event after a resourceVersion.
// It returns nil if the API server ends the watch.
func (a *api) watch(resourceVersion string, started func(), visit func(event watch.EventType, text []byte) error) error {
	// Commands read the list during the retries. Limit them, because the user may have lost the permission meanwhile.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	timeout := time.AfterFunc(listInterval-time.Since(a.authorizedAt), cancel)
	defer timeout.Stop()

	body, err := a.stream(ctx, &metav1.ListOptions{
		Watch:               true,
		AllowWatchBookmarks: true,
		ResourceVersion:     resourceVersion,
		TimeoutSeconds:      new(int64(watchDuration.Seconds())),
	})
	if err != nil {
		return err
	}
	defer body.Close()
	timeout.Reset(watchTimeout)
	started()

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
			var failure apierrors.StatusError
			if err := json.Unmarshal(event.Object, &failure.ErrStatus, lenient); err != nil {
				return err
			}
			return &failure
		}
		if err := visit(event.Type, event.Object); err != nil {
			return err
		}
	}
}

// isTransient reports whether an error means that the API server is overloaded or restarts.
func isTransient(err error) bool {
	isDisconnected := utilnet.IsProbableEOF(err) || errors.Is(err, io.ErrUnexpectedEOF) || utilnet.IsHTTP2ConnectionLost(err)
	return isDisconnected || utilnet.IsConnectionRefused(err) || apierrors.IsTooManyRequests(err) || apierrors.IsServiceUnavailable(err)
}
