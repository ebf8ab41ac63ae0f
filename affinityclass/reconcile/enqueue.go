package reconcile

import (
	"context"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlreconcile "sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

type queue = workqueue.TypedRateLimitingInterface[ctrlreconcile.Request]

// enqueuer passes on names to the controller of an elected replica, and drops them where
// there is none: a replica that is elected looks at everything first. It neither blocks
// nor leaves anything behind when a lease is lost. It is safe for concurrent use.
type enqueuer struct {
	mu    sync.Mutex
	queue queue // nil while this replica is not elected
}

// attach passes on to a queue until ctx ends.
func (r *enqueuer) attach(ctx context.Context, q queue) {
	r.mu.Lock()
	r.queue = q
	r.mu.Unlock()
	context.AfterFunc(ctx, func() { r.detach(q) })
}

// detach ends the passing on to a queue, unless another one has taken its place.
func (r *enqueuer) detach(q queue) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queue == q {
		r.queue = nil
	}
}

// enqueue passes names on, a while from now.
func (r *enqueuer) enqueue(after time.Duration, names ...types.NamespacedName) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queue == nil {
		return
	}
	for _, name := range names {
		r.queue.AddAfter(request(name), after)
	}
}

func request(name types.NamespacedName) ctrlreconcile.Request {
	return ctrlreconcile.Request{NamespacedName: name}
}

// Changes tell of changes of the objects of a State: those of classes and exemptions, and
// those of nodes, which move in or out of every class. It is safe for concurrent use.
type Changes struct{ classes, exemptions enqueuer }

// debounceDelay is how long changes of nodes and of releases are gathered before classes are
// counted: they often change many at a time, and a tenant may change one again and again.
const debounceDelay = time.Second

// Changed tells that an object was set or is gone, while the State has these classes.
func (c *Changes) Changed(kind schema.GroupKind, name types.NamespacedName, classes func() []string) {
	switch kind {
	case state.AffinityClass:
		c.classes.enqueue(0, name)
	case state.AffinityExemption:
		c.exemptions.enqueue(0, name)
	case state.Node:
		for _, class := range classes() {
			c.classes.enqueue(debounceDelay, types.NamespacedName{Name: class})
		}
	}
}

// enqueueAll asks for every object of a kind, as a replica that is elected does first.
func enqueueAll[T client.Object](r *enqueuer, s *state.State, kind schema.GroupKind) func(context.Context, queue) error {
	return func(ctx context.Context, q queue) error {
		r.attach(ctx, q)
		for _, object := range state.Objects[T](s, kind) {
			q.Add(request(client.ObjectKeyFromObject(object)))
		}
		return nil
	}
}
