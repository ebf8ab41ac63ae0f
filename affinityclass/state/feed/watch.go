package feed

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// Watch keeps a State current, on every replica. Objects go from a reflector straight into
// the State, cut to what is read of them, and are held nowhere else. Make one with
// NewWatch, and Start it.
type Watch struct {
	// Bound, where it is set before the start, is told of each Pod that is bound while it is
	// followed, whole, and before the State has it there. Pods wait for it, and must not be kept.
	Bound func(*corev1.Pod)
	// Ready, where it is set before the start, asks whether the API server has come up: until then
	// it serves fewer kinds than it will.
	Ready func(context.Context) error

	state       *state.State
	log         logr.Logger
	kinds       map[schema.GroupKind]*watchStore
	changed     atomic.Int64 // when the policy last changed, in Unix nanoseconds; 0 never
	seenChanges atomic.Int64 // changes of the policy so far
}

// NewWatch follows the kinds that the State reads through a client that is not cached.
func NewWatch(watcher client.WithWatch, s *state.State, log logr.Logger) *Watch {
	w := &Watch{state: s, log: log, kinds: map[schema.GroupKind]*watchStore{}}
	for _, kind := range state.Kinds(s.Options()) {
		w.kinds[kind.GroupKind()] = newWatchStore(w, watcher, kind)
	}
	return w
}

// NeedLeaderElection says that every replica keeps its own State.
func (w *Watch) NeedLeaderElection() bool { return false }

// Start follows the cluster until ctx ends.
func (w *Watch) Start(ctx context.Context) error {
	var wait sync.WaitGroup
	for _, f := range w.kinds {
		wait.Go(func() { f.run(ctx, w.log) })
	}
	wait.Wait()
	return nil
}

// HasSynced says whether all objects of the kinds were read once. A kind that a cluster
// may do without has none while it is not served; a kind that is not followed does not
// count.
func (w *Watch) HasSynced(kinds ...schema.GroupKind) bool {
	for _, kind := range kinds {
		if f := w.kinds[kind]; f != nil && !f.hasSynced() {
			return false
		}
	}
	return true
}

// Placed are the kinds that tell what is placed where.
func Placed() []schema.GroupKind { return []schema.GroupKind{state.Node, state.Pod, state.Namespace} }

// Changed is when the policy last changed; zero before the first time.
func (w *Watch) Changed() time.Time {
	if at := w.changed.Load(); at != 0 {
		return time.Unix(0, at)
	}
	return time.Time{}
}

// recordPolicyChange notes when an event changed the policy.
func (w *Watch) recordPolicyChange() {
	if now := w.state.Changes(); w.seenChanges.Swap(now) != now {
		w.changed.Store(time.Now().UnixNano())
	}
}

// Age is how long ago the API server was last heard of the kind of what is placed that it
// has been silent of the longest: a list read, a watch gone on with, an event or a bookmark. It
// is 0 while some kind was never read. A watch that is healthy is begun anew within ten
// minutes.
func (w *Watch) Age() time.Duration {
	age := time.Duration(0)
	for _, kind := range Placed() {
		f := w.kinds[kind]
		if f == nil {
			continue
		}
		heard := f.lastContact.Load()
		if heard == 0 {
			return 0
		}
		age = max(age, time.Since(time.Unix(0, heard)))
	}
	return age
}

// Silences are, by resource, how long ago the API server was last heard of each kind of the
// policy, as for Age. One that was never read is not among them.
func (w *Watch) Silences() map[string]time.Duration {
	silences := map[string]time.Duration{}
	for _, kind := range state.Kinds(state.Options{Extent: state.PoliciesOnly, Tenants: w.state.Options().Tenants}) {
		if heard := w.kinds[kind.GroupKind()].lastContact.Load(); heard != 0 {
			silences[kind.Resource] = time.Since(time.Unix(0, heard))
		}
	}
	return silences
}

// watchFieldSelector are those by which the objects of a kind are followed.
func watchFieldSelector(kind *state.Kind) string {
	return strings.Trim(kind.Fields+","+kind.Watched, ",")
}
