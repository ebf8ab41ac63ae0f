package inventory

import (
	"context"
	"fmt"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// Objects reads complete objects from a cluster or from a snapshot of one. An empty namespace means
// all namespaces.
type Objects interface {
	// List calls visit for each object of a kind. A kind that the cluster does not serve has none.
	List(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error
	// Get returns one object, or nil if it does not exist.
	Get(ctx context.Context, kind schema.GroupKind, namespace, name string) (*manifest.Document, error)
	// Pods calls visit for each unfinished Pod.
	Pods(ctx context.Context, namespace string, visit func(Pod) error) error
}

// ClusterObjects reads Objects from an API server.
type ClusterObjects struct {
	Config *rest.Config
	// Mapper finds custom kinds. If it is nil, only those in Custom count as served.
	Mapper meta.RESTMapper
	Custom []feed.Resource
}

// resources returns the resource of a kind, or none if the kind is not served.
func (c ClusterObjects) resources(kind schema.GroupKind) ([]feed.Resource, error) {
	for _, builtIn := range workload.BuiltIn() {
		if builtIn.GroupKind() == kind {
			return []feed.Resource{{GroupVersionKind: builtIn.GroupVersionKind, Resource: builtIn.Plural}}, nil
		}
	}
	if entry := state.Lookup(kind); entry != nil {
		return []feed.Resource{{GroupVersionKind: entry.GroupVersionKind, Resource: entry.Resource}}, nil
	}
	if c.Mapper != nil {
		return feed.Served(c.Mapper, kind)
	}
	return slices.DeleteFunc(slices.Clone(c.Custom), func(r feed.Resource) bool { return r.GroupKind() != kind }), nil
}

// List implements Objects.
func (c ClusterObjects) List(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
	served, err := c.resources(kind)
	if err != nil || len(served) == 0 {
		return err
	}
	return feed.Documents(ctx, c.Config, served[0], namespace, visit)
}

// Get implements Objects.
func (c ClusterObjects) Get(ctx context.Context, kind schema.GroupKind, namespace, name string) (*manifest.Document, error) {
	served, err := c.resources(kind)
	if err != nil || len(served) == 0 {
		return nil, err
	}

	client, err := dynamic.NewForConfig(c.Config)
	if err != nil {
		return nil, err
	}
	resource := served[0]
	object, err := client.Resource(resource.GroupVersion().WithResource(resource.Resource)).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read %s %s: %w", kind.Kind, name, err)
	}

	text, err := object.MarshalJSON()
	if err != nil {
		return nil, err
	}
	return manifest.Served(resource.Resource, resource.GroupVersionKind, text)
}

// Pods implements Objects.
func (c ClusterObjects) Pods(ctx context.Context, namespace string, visit func(Pod) error) error {
	pods := feed.Resource{GroupVersionKind: state.Pod.WithVersion("v1"), Resource: "pods"}
	return feed.Items(ctx, c.Config, pods, namespace, func(text []byte) error {
		pod, _, err := ReadPod(text) // feed.Items has skipped the finished Pods
		if err != nil {
			return err
		}
		return visit(pod)
	})
}

// FileObjects holds the Objects of a snapshot, by kind.
type FileObjects map[schema.GroupKind][]*manifest.Document

// Add adds a copy of a document.
func (f FileObjects) Add(d *manifest.Document) {
	f[d.Object.GroupKind] = append(f[d.Object.GroupKind], new(*d))
}

// List implements Objects.
func (f FileObjects) List(_ context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
	for _, d := range f[kind] {
		if namespace != "" && d.Object.Namespace != namespace {
			continue
		}
		if err := visit(d); err != nil {
			return err
		}
	}
	return nil
}

// Get implements Objects. Of several objects with one name, it returns the last.
func (f FileObjects) Get(_ context.Context, kind schema.GroupKind, namespace, name string) (*manifest.Document, error) {
	for _, d := range slices.Backward(f[kind]) {
		if d.Object.Namespace == namespace && d.Object.Name == name {
			return d, nil
		}
	}
	return nil, nil
}

// Pods implements Objects.
func (f FileObjects) Pods(ctx context.Context, namespace string, visit func(Pod) error) error {
	return f.List(ctx, state.Pod, namespace, func(d *manifest.Document) error {
		pod, finished, err := ReadPodDocument(d)
		if err != nil || finished {
			return err
		}
		return visit(pod)
	})
}
