package feed

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
)

// This file watches a resource only to notify the caller that something changed. It stores no
// objects.

// Accept headers that ask for object metadata only.
const (
	acceptMetadata     = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1,application/json"
	acceptMetadataList = "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json"
)

// maxRefusals is how many Forbidden or MethodNotSupported errors in a row end a watch for good.
// One is not enough, because an API server that is starting forbids requests it will later allow.
const maxRefusals = 5

var errConnectionLost = errors.New("the connection to the API server was closed or timed out")

// Changes watches a resource in all namespaces until ctx ends. It calls changed with nil for each
// event, and with the error when the watch fails. It also calls changed whenever it starts over,
// because events may have been missed. It returns early if the user may not watch the resource.
func Changes(ctx context.Context, config *rest.Config, resource Resource, changed func(error)) {
	retryWatch(ctx, resource.Resource, changed, func() error {
		version, err := currentResourceVersion(ctx, config, resource)
		if err != nil {
			return err
		}
		changed(nil) // events before this version may have been missed
		return watchFrom(ctx, config, resource, acceptMetadata, version, func(bool, *unstructured.Unstructured) error {
			changed(nil)
			return nil
		})
	})
}

// retryWatch calls listAndWatch until ctx ends or maxRefusals is reached, and passes each error to
// failed. The delay between attempts grows with the duration of the last attempt, which may have
// listed a large cluster.
func retryWatch(ctx context.Context, resource string, failed func(error), listAndWatch func() error) {
	refusals := 0
	for refusals < maxRefusals && ctx.Err() == nil {
		began := time.Now()
		err := listAndWatch()

		if apierrors.IsForbidden(err) || apierrors.IsMethodNotSupported(err) {
			refusals++
		} else {
			refusals = 0
		}
		if err != nil && ctx.Err() == nil {
			failed(fmt.Errorf("watch %s: %w", resource, err))
		}

		select {
		case <-ctx.Done():
		case <-time.After(retryInterval + min(time.Since(began), 5*retryInterval)):
		}
	}
}

// currentResourceVersion returns the resourceVersion from which a watch misses no event.
func currentResourceVersion(ctx context.Context, config *rest.Config, resource Resource) (string, error) {
	reader, err := newRESTClient(config, resource.GroupVersion())
	if err != nil {
		return "", err
	}

	// Only the metadata of the list is needed, so ask for the smallest page.
	request := reader.Get().Resource(resource.Resource).Param("limit", "1").SetHeader("Accept", acceptMetadataList)
	ignoreItem := func([]byte) error { return nil }
	list, err := readPage(ctx, request, ignoreItem)
	return list.ResourceVersion, err
}

// watchFrom calls handle for each event after a resourceVersion, and resumes the watch when the
// API server closes it. It returns nil if the resourceVersion has expired; the caller must then
// list again.
func watchFrom(ctx context.Context, config *rest.Config, resource Resource, accept, version string, handle func(deleted bool, object *unstructured.Unstructured) error) error {
	config = rest.CopyConfig(config)
	config.Timeout = 0 // a request timeout would cut the watch off
	reader, err := newRESTClient(config, resource.GroupVersion())
	if err != nil {
		return err
	}

	// RetryWatcher logs and retries a watch that cannot start. Callers must learn that their data is
	// going stale, so such a failure cancels the context instead, and is returned.
	ctx, cancel := context.WithCancelCause(logr.NewContext(ctx, logr.Discard()))
	defer cancel(nil)
	start := func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
		stream, err := resource.request(reader).
			SetHeader("Accept", accept).
			Param("watch", "true").
			Param("allowWatchBookmarks", "true").
			Param("resourceVersion", options.ResourceVersion).
			Watch(ctx)
		// A working watch is a StreamWatcher. Any other type is client-go's empty watch.
		_, connected := stream.(*watch.StreamWatcher)
		if err == nil && !connected {
			err = errConnectionLost // client-go turns EOF and timeouts into an empty watch
		}
		if err != nil {
			cancel(err)
		}
		return stream, err
	}
	watcher, err := watchtools.NewRetryWatcherWithContext(ctx, version, &cache.ListWatch{WatchFuncWithContext: start})
	if err != nil {
		return err
	}

	for event := range watcher.ResultChan() {
		object, ok := event.Object.(*unstructured.Unstructured)
		if !ok || event.Type == watch.Error {
			continue // the Status with which RetryWatcher gives up
		}
		if err := handle(event.Type == watch.Deleted, object); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}
