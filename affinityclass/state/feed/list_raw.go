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

// Resource is a kind of a cluster, with what its objects are called there.
type Resource struct {
	schema.GroupVersionKind
	Resource string
}

// Served are those of the kinds that a cluster serves, in the version that it prefers.
func Served(mapper meta.RESTMapper, kinds ...schema.GroupKind) ([]Resource, error) {
	var found []Resource
	for _, kind := range kinds {
		mapping, err := mapper.RESTMapping(kind)
		switch {
		case meta.IsNoMatchError(err):
		case err != nil:
			return nil, fmt.Errorf("ask the cluster for its kinds: %w", err)
		default:
			found = append(found, Resource{mapping.GroupVersionKind, mapping.Resource.Resource})
		}
	}
	return found, nil
}

// Documents visits the objects of a resource as manifests, as Items does.
func Documents(ctx context.Context, config *rest.Config, of Resource, namespace string, visit func(*manifest.Document) error) error {
	_, err := Items(ctx, config, of, namespace, of.decodeFor(visit))
	return err
}

// decodeFor makes, of who visits manifests, one who visits what an API server has written.
func (r Resource) decodeFor(visit func(*manifest.Document) error) func([]byte) error {
	return func(text []byte) error {
		document, err := manifest.Served(r.Resource, r.GroupVersionKind, text)
		if err != nil {
			return err
		}
		return visit(document)
	}
}

// Items visits the objects of a resource in JSON, in a namespace or with "" in all; of Pods those
// that have not finished. One is held at a time, however large a page is, and its text is good
// until visit returns. It gives the resourceVersion of the list.
func Items(ctx context.Context, config *rest.Config, of Resource, namespace string, visit func(text []byte) error) (string, error) {
	reader, err := newRESTClient(config, of.GroupVersion())
	if err != nil {
		return "", err
	}
	var last metav1.ListMeta
	for first := true; first || last.Continue != ""; first = false {
		request := of.request(reader).NamespaceIfScoped(namespace, namespace != "").Param("limit", strconv.Itoa(Page)).Param("continue", last.Continue)
		if last, err = readPage(ctx, request, visit); err != nil {
			return "", fmt.Errorf("list %s: %w", of.Resource, err)
		}
	}
	return last.ResourceVersion, nil
}

// request asks for the objects that count.
func (r Resource) request(reader *rest.RESTClient) *rest.Request {
	request := reader.Get().Resource(r.Resource).SetHeader("Accept", "application/json")
	if entry := state.Lookup(r.GroupKind()); entry != nil {
		request.Param("fieldSelector", entry.Fields)
	}
	return request
}

func readPage(ctx context.Context, request *rest.Request, visit func([]byte) error) (metav1.ListMeta, error) {
	stream, err := request.Stream(ctx)
	if err != nil {
		return metav1.ListMeta{}, err
	}
	defer stream.Close()
	type item struct{}
	var page struct {
		Metadata metav1.ListMeta `json:"metadata"`
		Items    []item          `json:"items"`
	}
	twice := jsontext.AllowDuplicateNames(true) // keys that are no UTF-8 are stored by protobuf, and served alike
	var refused error                           // as visit has put it
	err = json.UnmarshalRead(stream, &page, twice, json.WithUnmarshalers(json.UnmarshalFunc(func(text []byte, _ *item) error {
		refused = visit(text)
		return refused
	})))
	return page.Metadata, cmp.Or(refused, err)
}

// newRESTClient reads what an API server has of a group as it comes.
func newRESTClient(config *rest.Config, version schema.GroupVersion) (*rest.RESTClient, error) {
	config = dynamic.ConfigFor(config)
	config.APIPath, config.GroupVersion = "/apis", &version
	if version.Group == "" {
		config.APIPath = "/api"
	}
	return rest.RESTClientFor(config)
}
