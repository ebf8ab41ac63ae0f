package feed

import (
	"context"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
)

// look is how often a kind that is not served is asked for: the server is to come up by
// itself when it is.
const look = 2 * time.Second

// await waits until the API server serves the kind; false when ctx ended before.
func (f *follow) await(ctx context.Context, log logr.Logger) bool {
	for {
		err := f.mapped(ctx)
		f.absent.Store(f.kind.Optional && meta.IsNoMatchError(err))
		if err == nil {
			return true
		}
		log.Info("waiting for a kind to be served", "error", err.Error())
		select {
		case <-ctx.Done():
			return false
		case <-time.After(look):
		}
	}
}

// mapped says why the kind cannot be asked for. That a cluster does without it is first believed of
// an API server that has called itself ready before.
func (f *follow) mapped(ctx context.Context) error {
	err := mapped(f.client.RESTMapper(), f.kind)
	if !f.kind.Optional || !meta.IsNoMatchError(err) || f.absent.Load() || f.of.Ready == nil {
		return err
	}
	if err := f.of.Ready(ctx); err != nil {
		return err
	}
	return mapped(f.client.RESTMapper(), f.kind)
}
