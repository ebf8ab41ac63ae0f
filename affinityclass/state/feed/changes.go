package feed

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/rest"
)

// metadataAlone asks for no more of an object: what it has become is read by whoever is told.
const metadataAlone = "application/json;as=PartialObjectMetadata%s;g=meta.k8s.io;v=v1,application/json"

// Changes calls changed for each change of a resource in any namespace until ctx ends, and with
// the error when none can be told just now; each time that it begins to watch, changed is called too,
// since some may have passed. It ends soon where the user may not watch the resource.
func Changes(ctx context.Context, config *rest.Config, of Resource, changed func(error)) {
	persist(ctx, of.Resource, changed, func() error {
		version, err := versionNow(ctx, config, of)
		if err != nil {
			return err
		}
		changed(nil)
		return watchFrom(ctx, config, of, fmt.Sprintf(metadataAlone, ""), version, func(bool, []byte) error { changed(nil); return nil })
	})
}

// persist follows a resource again and again until ctx ends, or until that is not allowed several
// times in a row: an API server that is coming up forbids what it will allow. After a failure it
// rests, and the longer the longer the try took: it may have listed a large cluster.
func persist(ctx context.Context, resource string, failed func(error), follow func() error) {
	for refused := 0; refused < 5 && ctx.Err() == nil; {
		began := time.Now()
		err := follow()
		if refused++; !apierrors.IsForbidden(err) && !apierrors.IsMethodNotSupported(err) {
			refused = 0
		}
		if err != nil && ctx.Err() == nil {
			failed(fmt.Errorf("watch %s: %w", resource, err))
		}
		pause(ctx, look+min(time.Since(began), 5*look))
	}
}

func pause(ctx context.Context, length time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(length):
	}
}

// versionNow is the resourceVersion from which a watch misses nothing.
func versionNow(ctx context.Context, config *rest.Config, of Resource) (string, error) {
	reader, err := texts(config, of.GroupVersion())
	if err != nil {
		return "", err
	}
	result := reader.Get().Resource(of.Resource).Param("limit", "1").SetHeader("Accept", fmt.Sprintf(metadataAlone, "List")).Do(ctx)
	if err := result.Error(); err != nil {
		return "", err
	}
	text, err := result.Raw()
	var list versioned
	if err == nil {
		err = json.Unmarshal(text, &list)
	}
	return list.Metadata.ResourceVersion, err
}

// watchFrom tells of each change after a resourceVersion, in the media type that is accepted. Where
// the API server ends a watch, as it does every few minutes, the next goes on from there. It returns
// nil where none can: some changes may be missed by then.
func watchFrom(ctx context.Context, config *rest.Config, of Resource, accept, version string, changed func(gone bool, text []byte) error) error {
	config = rest.CopyConfig(config)
	config.Timeout = 0 // a watch has no end of its own
	reader, err := texts(config, of.GroupVersion())
	for err == nil && version != "" {
		var stream io.ReadCloser
		stream, err = of.request(reader).Param("watch", "true").Param("allowWatchBookmarks", "true").Param("resourceVersion", version).
			SetHeader("Accept", accept).Stream(ctx)
		if err == nil {
			version, err = readEvents(stream, version, changed)
			pause(ctx, look/10) // for a watch that ends as soon as it has begun
		}
	}
	return err
}

// readEvents reads a watch to its end, and gives the resourceVersion that it came to; none where
// that is too old.
func readEvents(stream io.ReadCloser, version string, changed func(bool, []byte) error) (string, error) {
	defer stream.Close()
	for events := json.NewDecoder(stream); ; {
		var event struct {
			Type   watch.EventType
			Object json.RawMessage
		}
		switch err := events.Decode(&event); {
		case errors.Is(err, io.EOF):
			return version, nil
		case err != nil, event.Type == watch.Error:
			return "", err
		}
		var object versioned
		err := json.Unmarshal(event.Object, &object)
		if err == nil && event.Type != watch.Bookmark {
			err = changed(event.Type == watch.Deleted, event.Object)
		}
		if err != nil {
			return "", err
		}
		version = object.Metadata.ResourceVersion
	}
}

type versioned struct {
	Metadata struct{ ResourceVersion string }
}
