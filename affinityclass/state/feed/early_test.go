package feed

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// kindless is an API server that serves no kind.
type kindless struct{ client.WithWatch }

func (kindless) RESTMapper() meta.RESTMapper { return meta.NewDefaultRESTMapper(nil) }

func TestAKindIsAbsentOnceAnAPIServerThatIsUpSaysSo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var up atomic.Bool
		w := NewWatch(kindless{}, state.New(state.Options{}), logr.Discard())
		w.Ready = func(context.Context) error {
			if up.Load() {
				return nil
			}
			return errors.New("it is coming up")
		}
		go w.kinds[state.Tenant].run(t.Context(), logr.Discard())
		for i, step := range []struct{ up, absent bool }{{false, false}, {true, true}, {false, true}} {
			up.Store(step.up)
			time.Sleep(look + look/4)
			if got := w.HasSynced(state.Tenant); got != step.absent {
				t.Errorf("step %d: the API server is up: %t, and there are no Tenants: %t", i, step.up, got)
			}
		}
	})
}
