package app

import (
	"context"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// liveReader reads from the API server. After a Forbidden or "no such kind" error, it checks that
// the API server is ready and reads again. An API server that is still starting returns these
// errors until it has loaded its RBAC rules and CRDs.
type liveReader struct {
	client.Reader
	ready func(context.Context) error
}

func (r liveReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	return r.retryWhenReady(ctx, func() error { return r.Reader.Get(ctx, key, object, options...) })
}

func (r liveReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	return r.retryWhenReady(ctx, func() error { return r.Reader.List(ctx, list, options...) })
}

func (r liveReader) retryWhenReady(ctx context.Context, read func() error) error {
	err := read()
	if !apierrors.IsForbidden(err) && !meta.IsNoMatchError(err) {
		return err
	}
	if notReady := r.ready(ctx); notReady != nil {
		return notReady
	}
	return read()
}
