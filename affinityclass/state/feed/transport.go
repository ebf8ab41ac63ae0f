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

// This file filters the API server's JSON responses before client-go decodes them, so that a tenant's huge or
// deeply nested object cannot exhaust the server's memory.
//
// A bounded.Shape is an allow-list of JSON fields. A field whose shape is nil keeps a scalar value. With adds
// such fields to a shape, in place. The keys bounded.Each and bounded.First give the shape of a list's items.

// DepthLimitTransport is a wrapper for rest.Config.Wrap. It truncates deeply nested JSON in
// responses (see bounded.Shallow), so that one object cannot break a whole list or watch. Do not
// write objects read through it back with Update.
func DepthLimitTransport(next http.RoundTripper) http.RoundTripper {
	return filterTransport{next: next}
}

// FieldFilterTransport is like DepthLimitTransport, and also drops unused fields before they are
// decoded. It reduces HelmReleases and Tenants to the fields that a watch keeps, and metadata-only
// reads of namespaced objects to the same metadata.
func FieldFilterTransport(next http.RoundTripper) http.RoundTripper {
	return filterTransport{
		next:  next,
		owner: state.ReleaseShape(), // a metadata-only response matches only the metadata part of this shape
		shapes: map[string]bounded.Shape{
			state.HelmRelease.Group + "/helmreleases": responseShapeFor(state.ReleaseShape),
			state.Tenant.Group + "/tenants":           responseShapeFor(state.TenantShape),
		},
	}
}

// responseShapeFor extends the shape of an object to also match a watch event and a list. It needs two
// copies of that shape, because With modifies one in place.
func responseShapeFor(newShape func() bounded.Shape) bounded.Shape {
	// An object in a watch event may also be the Status of an error, so keep the fields of a Status. It may
	// also be the bookmark that ends a streamed list, which the reflector recognizes by an annotation.
	object := newShape().With("code", "reason", "message")
	object["details"] = bounded.Shape{"retryAfterSeconds": nil, "causes": {bounded.First: {"reason": nil, "message": nil}}}
	object["metadata"]["annotations"].With(metav1.InitialEventsAnnotationKey)

	// The response is the object itself, a watch event with its type and object, or a list of items.
	response := newShape().With("type")
	response["object"] = object
	response["items"] = bounded.Shape{bounded.Each: object}
	response["metadata"].With("continue", "remainingItemCount")
	return response
}

type shapeContextKey struct{} // the context key of a request's bounded.Shape

// withListShape returns a context that makes the transports in this file keep only the given fields
// of each list item.
func withListShape(ctx context.Context, item bounded.Shape) context.Context {
	return context.WithValue(ctx, shapeContextKey{}, bounded.Shape{
		"apiVersion": nil,
		"kind":       nil,
		"metadata":   {"continue": nil, "remainingItemCount": nil},
		"items":      {bounded.Each: item},
	})
}

// filterTransport implements DepthLimitTransport and FieldFilterTransport.
type filterTransport struct {
	next   http.RoundTripper
	owner  bounded.Shape            // for a metadata-only read of one namespaced object
	shapes map[string]bounded.Shape // by group/resource; other resources are not filtered
}

// Patterns for the paths of API requests.
var (
	// resourcePath captures the group and the resource.
	resourcePath = regexp.MustCompile(`/apis/([^/]+)/[^/]+/(?:namespaces/[^/]+/)?([^/]+)`)
	// listPath matches a list of objects. It does not match discovery or /readyz, which a client may request with the
	// same context.
	listPath = regexp.MustCompile(`/(api|apis/[^/]+)/[^/]+/(namespaces/[^/]+/)?[^/]+$`)
	// objectPath matches one namespaced object.
	objectPath = regexp.MustCompile(`/namespaces/[^/]+/[^/]+/[^/]+$`)
)

// responseShape returns the fields to keep in the response to a request, or nil to keep all. The first
// of these applies: the shape in the request's context, the shape for an owner's metadata, and the shape
// of the resource.
func (s filterTransport) responseShape(request *http.Request) bounded.Shape {
	if request.Method != http.MethodGet {
		return nil
	}
	path := request.URL.Path

	requested, _ := request.Context().Value(shapeContextKey{}).(bounded.Shape)
	if requested != nil && (listPath.MatchString(path) || objectPath.MatchString(path)) {
		return requested
	}

	// The server reads the metadata of a single namespaced object to follow a Pod's owners.
	metadataOnly := strings.Contains(request.Header.Get("Accept"), "as=PartialObjectMetadata;")
	if metadataOnly && objectPath.MatchString(path) {
		return s.owner
	}

	if match := resourcePath.FindStringSubmatch(path); match != nil {
		group, resource := match[1], match[2]
		return s.shapes[group+"/"+resource]
	}
	return nil
}

func (s filterTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	shape := s.responseShape(request)
	if shape != nil { // only JSON can be filtered
		request = request.Clone(request.Context())
		request.Header.Set("Accept", strings.ReplaceAll(request.Header.Get("Accept"), runtime.ContentTypeProtobuf, runtime.ContentTypeJSON))
	}

	response, err := s.next.RoundTrip(request)
	if err != nil || !strings.HasPrefix(response.Header.Get("Content-Type"), runtime.ContentTypeJSON) {
		return response, err
	}

	// Limit the depth of every response. The shape describes only a successful one, and not an error's Status.
	response.Body = bounded.Shallow(response.Body)
	if shape != nil && response.StatusCode == http.StatusOK {
		response.Body = shape.Of(response.Body)
		response.ContentLength = -1 // unknown
	}
	return response, nil
}

// WrappedRoundTripper lets client-go reach the underlying transport.
func (s filterTransport) WrappedRoundTripper() http.RoundTripper { return s.next }
