package app

import (
	"context"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/webhook/review"
)

// valuesReader reads the objects that a HelmRelease names in valuesFrom from the API server. The
// reads count against the rate limit of the namespace's tenant.
type valuesReader struct {
	reader  client.Reader
	acquire func(ctx context.Context, namespace string) (release func(), err error)
}

func (v valuesReader) Values(ctx context.Context, namespace string, from review.ValuesReference) ([]byte, error) {
	release, err := v.acquire(ctx, namespace)
	if err != nil {
		return nil, err
	}
	defer release()
	text, found, err := feed.ReadValuesKey(ctx, v.reader, from.Kind, client.ObjectKey{Namespace: namespace, Name: from.Name}, from.Key())
	if err == nil && !found {
		err = review.ErrNoValues
	}
	return text, err
}
