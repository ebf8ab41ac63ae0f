package sequences_test

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// retryClient is a client that retries transient admission failures. They occur on a busy machine and
// cannot be compared with the model. It returns a failure that persists.
type retryClient struct{ client.Client }

const retryTimeout = 2 * time.Minute

func retryTransient(ask func() error) error {
	for deadline := time.Now().Add(retryTimeout); ; time.Sleep(lag) {
		err := ask()
		if !isTransient(err) || time.Now().After(deadline) {
			return err
		}
	}
}

// isTransient reports whether no decision was made, because the webhook timed out or could not read
// what it needs.
func isTransient(err error) bool {
	return apierrors.IsInternalError(err) || apierrors.IsServiceUnavailable(err) || apierrors.IsTimeout(err) ||
		apierrors.IsServerTimeout(err) || apierrors.IsTooManyRequests(err)
}

func (p retryClient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	return retryTransient(func() error { return p.Client.Create(ctx, object, options...) })
}

func (p retryClient) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	return retryTransient(func() error { return p.Client.Update(ctx, object, options...) })
}

func (p retryClient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	return retryTransient(func() error { return p.Client.Patch(ctx, object, patch, options...) })
}

func (p retryClient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	return retryTransient(func() error { return p.Client.Delete(ctx, object, options...) })
}
