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

// enqueuer adds names to a controller's work queue while this replica is the leader, and drops them
// otherwise. Dropping is safe because a new leader first reconciles everything. An enqueuer never
// blocks, and is safe for concurrent use.
type enqueuer struct {
	mu    sync.Mutex
	queue queue // nil unless this replica is the leader
}

// attach sends names to q until ctx ends.
func (r *enqueuer) attach(ctx context.Context, q queue) {
	r.mu.Lock()
	r.queue = q
	r.mu.Unlock()
	context.AfterFunc(ctx, func() { r.detach(q) })
}

// detach stops sending to q, unless a newer queue has already replaced it.
func (r *enqueuer) detach(q queue) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queue == q {
		r.queue = nil
	}
}

// enqueueAfter adds names to the queue after a delay.
func (r *enqueuer) enqueueAfter(delay time.Duration, names ...types.NamespacedName) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.queue == nil {
		return
	}
	for _, name := range names {
		r.queue.AddAfter(request(name), delay)
	}
}

func request(name types.NamespacedName) ctrlreconcile.Request {
	return ctrlreconcile.Request{NamespacedName: name}
}

// Changes passes changes in a State to the class and exemption controllers. A change of a node
// affects every class. It is safe for concurrent use.
type Changes struct{ classes, exemptions enqueuer }

// debounceDelay batches changes of nodes and releases before classes are counted again. Many often
// change together, and a tenant can change one repeatedly.
const debounceDelay = time.Second

// Changed handles an object that was set or removed. classes returns the names of all classes.
func (c *Changes) Changed(kind schema.GroupKind, name types.NamespacedName, classes func() []string) {
	switch kind {
	case state.AffinityClass:
		c.classes.enqueueAfter(0, name)
	case state.AffinityExemption:
		c.exemptions.enqueueAfter(0, name)
	case state.Node:
		for _, class := range classes() {
			c.classes.enqueueAfter(debounceDelay, types.NamespacedName{Name: class})
		}
	}
}

// enqueueAll returns an event source for a controller. When the controller starts, the source attaches r to its
// queue, and enqueues every object of a kind.
func enqueueAll[T client.Object](r *enqueuer, s *state.State, kind schema.GroupKind) func(context.Context, queue) error {
	return func(ctx context.Context, q queue) error {
		r.attach(ctx, q)
		for _, object := range state.Objects[T](s, kind) {
			q.Add(request(client.ObjectKeyFromObject(object)))
		}
		return nil
	}
}
