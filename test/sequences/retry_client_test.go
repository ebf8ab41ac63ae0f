package sequences_test

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// patient is a client that retries transient admission failures. They occur on a busy machine and
// cannot be compared with the model. It returns a failure that persists.
type patient struct{ client.Client }

const patience = 2 * time.Minute

func told(ask func() error) error {
	for deadline := time.Now().Add(patience); ; time.Sleep(lag) {
		err := ask()
		if !untold(err) || time.Now().After(deadline) {
			return err
		}
	}
}

// untold reports whether no decision was made, because the webhook timed out or could not read what
// it needs.
func untold(err error) bool {
	return apierrors.IsInternalError(err) || apierrors.IsServiceUnavailable(err) || apierrors.IsTimeout(err) ||
		apierrors.IsServerTimeout(err) || apierrors.IsTooManyRequests(err)
}

func (p patient) Create(ctx context.Context, object client.Object, options ...client.CreateOption) error {
	return told(func() error { return p.Client.Create(ctx, object, options...) })
}

func (p patient) Update(ctx context.Context, object client.Object, options ...client.UpdateOption) error {
	return told(func() error { return p.Client.Update(ctx, object, options...) })
}

func (p patient) Patch(ctx context.Context, object client.Object, patch client.Patch, options ...client.PatchOption) error {
	return told(func() error { return p.Client.Patch(ctx, object, patch, options...) })
}

func (p patient) Delete(ctx context.Context, object client.Object, options ...client.DeleteOption) error {
	return told(func() error { return p.Client.Delete(ctx, object, options...) })
}
