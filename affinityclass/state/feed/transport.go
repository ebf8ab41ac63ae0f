package feed

import (
	"context"
	"net/http"
	"regexp"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// DepthLimitTransport wraps the transport to an API server, for rest.Config.Wrap, so that no object can end a
// list or a watch by its depth: see bounded.Shallow. What is read so is not to be written back whole.
func DepthLimitTransport(next http.RoundTripper) http.RoundTripper {
	return filterTransport{next: next}
}

// FieldFilterTransport is Shallow for who needs of releases and Tenants no more than a watch keeps, and of the
// metadata of an object in a namespace no more than of theirs: the rest is never decoded.
func FieldFilterTransport(next http.RoundTripper) http.RoundTripper {
	return filterTransport{next, state.ReleaseShape(), map[string]bounded.Shape{
		state.HelmRelease.Group + "/helmreleases": responseShapeFor(state.ReleaseShape), state.Tenant.Group + "/tenants": responseShapeFor(state.TenantShape),
	}}
}

// responseShapeFor is the Shape of one object of a Shape, of an event and of a list.
func responseShapeFor(shape func() bounded.Shape) bounded.Shape {
	object := shape().With("code", "reason", "message") // of an event that tells of an error
	object["details"] = bounded.Shape{"retryAfterSeconds": nil, "causes": {bounded.First: {"reason": nil, "message": nil}}}
	object["metadata"]["annotations"].With(metav1.InitialEventsAnnotationKey)

	answer := shape().With("type")
	answer["object"], answer["items"] = object, bounded.Shape{bounded.Each: object}
	answer["metadata"].With("continue", "remainingItemCount")
	return answer
}

type shapeContextKey struct{} // a key of contexts

// withListShape has no more than a Shape decoded of each object of a list that is read through Shallow.
func withListShape(ctx context.Context, of bounded.Shape) context.Context {
	return context.WithValue(ctx, shapeContextKey{}, bounded.Shape{
		"apiVersion": nil, "kind": nil, "metadata": {"continue": nil, "remainingItemCount": nil}, "items": {bounded.Each: of},
	})
}

type filterTransport struct {
	next   http.RoundTripper
	owner  bounded.Shape
	shapes map[string]bounded.Shape // by group/resource; others are read whole
}

var (
	resourcePath = regexp.MustCompile(`/apis/([^/]+)/[^/]+/(?:namespaces/[^/]+/)?([^/]+)`)
	listPath     = regexp.MustCompile(`/(api|apis/[^/]+)/[^/]+/(namespaces/[^/]+/)?[^/]+$`) // and neither discovery nor /readyz, which a read may ask on its way
	objectPath   = regexp.MustCompile(`/namespaces/[^/]+/[^/]+/[^/]+$`)
)

// responseShape is that of the answer; nil for all of it.
func (s filterTransport) responseShape(request *http.Request) bounded.Shape {
	path := request.URL.Path
	asked, _ := request.Context().Value(shapeContextKey{}).(bounded.Shape)
	switch {
	case request.Method != http.MethodGet:
		return nil
	case asked != nil && (listPath.MatchString(path) || objectPath.MatchString(path)):
		return asked
	case strings.Contains(request.Header.Get("Accept"), "as=PartialObjectMetadata;") && objectPath.MatchString(path):
		return s.owner
	}
	if at := resourcePath.FindStringSubmatch(path); at != nil {
		return s.shapes[at[1]+"/"+at[2]]
	}
	return nil
}

func (s filterTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	shape := s.responseShape(request)
	if shape != nil { // of protobuf nothing can be left out
		request = request.Clone(request.Context())
		request.Header.Set("Accept", strings.ReplaceAll(request.Header.Get("Accept"), runtime.ContentTypeProtobuf, runtime.ContentTypeJSON))
	}
	response, err := s.next.RoundTrip(request)
	if err != nil || !strings.HasPrefix(response.Header.Get("Content-Type"), runtime.ContentTypeJSON) {
		return response, err
	}
	response.Body = bounded.Shallow(response.Body)
	if shape != nil && response.StatusCode == http.StatusOK {
		response.Body, response.ContentLength = shape.Of(response.Body), -1
	}
	return response, nil
}

// WrappedRoundTripper lets client-go reach the connections.
func (s filterTransport) WrappedRoundTripper() http.RoundTripper { return s.next }
