package feed

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file lists objects from the API server and streams each one as raw JSON.

// Resource is a kind with its plural resource name.
type Resource struct {
	schema.GroupVersionKind
	Resource string
}

// Served returns those of the kinds that the cluster serves, each in its preferred version.
func Served(mapper meta.RESTMapper, kinds ...schema.GroupKind) ([]Resource, error) {
	var found []Resource
	for _, kind := range kinds {
		mapping, err := mapper.RESTMapping(kind)
		if meta.IsNoMatchError(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("discover API resources: %w", err)
		}
		found = append(found, Resource{mapping.GroupVersionKind, mapping.Resource.Resource})
	}
	return found, nil
}

// Documents is like Items, but passes each object as a manifest.Document.
func Documents(ctx context.Context, config *rest.Config, resource Resource, namespace string, visit func(*manifest.Document) error) error {
	return Items(ctx, config, resource, namespace, resource.decodeFor(visit))
}

// decodeFor adapts a visitor of documents to the JSON objects that the API server returns.
func (r Resource) decodeFor(visit func(*manifest.Document) error) func([]byte) error {
	return func(text []byte) error {
		document, err := manifest.Served(r.Resource, r.GroupVersionKind, text)
		if err != nil {
			return err
		}
		return visit(document)
	}
}

// Items calls visit with the JSON of each object of a resource, in one namespace or in all if it is
// "". It skips finished Pods. Objects are streamed one at a time, and text is valid only until
// visit returns.
func Items(ctx context.Context, config *rest.Config, resource Resource, namespace string, visit func(text []byte) error) error {
	reader, err := newRESTClient(config, resource.GroupVersion())
	if err != nil {
		return err
	}

	continueToken := ""
	for {
		request := resource.request(reader).
			NamespaceIfScoped(namespace, namespace != "").
			Param("limit", strconv.Itoa(Page)).
			Param("continue", continueToken)
		page, err := readPage(ctx, request, visit)
		if err != nil {
			return fmt.Errorf("list %s: %w", resource.Resource, err)
		}

		if page.Continue == "" {
			return nil
		}
		continueToken = page.Continue
	}
}

// request returns a GET request for the resource, with the field selector of its kind.
func (r Resource) request(reader *rest.RESTClient) *rest.Request {
	request := reader.Get().Resource(r.Resource).SetHeader("Accept", "application/json")
	if entry := state.Lookup(r.GroupKind()); entry != nil {
		request.Param("fieldSelector", entry.Fields)
	}
	return request
}

// readPage sends a list request and calls visit with each item while it reads the response.
func readPage(ctx context.Context, request *rest.Request, visit func([]byte) error) (metav1.ListMeta, error) {
	stream, err := request.Stream(ctx)
	if err != nil {
		return metav1.ListMeta{}, err
	}
	defer stream.Close()

	// An item has no content. Its unmarshaler passes the JSON to visit instead.
	type item struct{}
	var page struct {
		Metadata metav1.ListMeta `json:"metadata"`
		Items    []item          `json:"items"`
	}
	var visitErr error // kept here, because the decoder wraps it
	visitItem := json.UnmarshalFunc(func(text []byte, _ *item) error {
		visitErr = visit(text)
		return visitErr
	})

	// Allow duplicate names, or one odd object would fail the whole list. The API server stores objects
	// as protobuf, whose map keys need not be valid UTF-8. It may serve two such keys as the same JSON name.
	err = json.UnmarshalRead(stream, &page, jsontext.AllowDuplicateNames(true), json.WithUnmarshalers(visitItem))
	return page.Metadata, cmp.Or(visitErr, err)
}

// newRESTClient returns a client for an API group version that decodes objects as unstructured.
func newRESTClient(config *rest.Config, version schema.GroupVersion) (*rest.RESTClient, error) {
	config = dynamic.ConfigFor(config)
	config.GroupVersion = &version
	config.APIPath = "/apis"
	if version.Group == "" {
		config.APIPath = "/api"
	}
	return rest.RESTClientFor(config)
}
