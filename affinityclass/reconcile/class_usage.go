package reconcile

import (
	"context"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"
)

// Usage counts the releases and the tenants of each class, in time that does not
// depend on how many there are. It is safe for concurrent use.
type Usage struct {
	mu       sync.Mutex
	releases referenceCounter
	tenants  referenceCounter
	changed  enqueuer
}

// NewUsage makes an empty Usage.
func NewUsage() *Usage {
	return &Usage{releases: newReferenceCounter(), tenants: newReferenceCounter()}
}

// start is the source of the controller of classes: those whose count changed, until ctx
// ends.
func (u *Usage) start(ctx context.Context, q queue) error {
	u.changed.attach(ctx, q)
	return nil
}

// Set says which classes the release refers to; none, that it refers to none or is gone.
func (u *Usage) Set(release string, classes ...string) { u.set(&u.releases, release, classes) }

// SetTenant says which classes the tenant refers to, in its list or as its
// default, each as often as it likes; none, that it refers to none or is gone.
func (u *Usage) SetTenant(tenant string, classes []string) { u.set(&u.tenants, tenant, classes) }

func (u *Usage) set(r *referenceCounter, name string, classes []string) {
	named := slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return class == "" })
	slices.Sort(named)
	u.mu.Lock()
	changed := r.set(name, slices.Compact(named))
	u.mu.Unlock()
	for _, class := range changed {
		u.changed.enqueue(debounceDelay, types.NamespacedName{Name: class})
	}
}

// Of counts the releases that name the class, and the tenants that refer to it.
func (u *Usage) Of(class string) (releases, tenants int32) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.releases.count[class], u.tenants.count[class]
}

// referenceCounter are what refers to classes, of one sort.
type referenceCounter struct {
	classes map[string][]string // by referrer, sorted
	count   map[string]int32    // by class
}

func newReferenceCounter() referenceCounter {
	return referenceCounter{classes: map[string][]string{}, count: map[string]int32{}}
}

// set replaces the sorted classes of a referrer and returns those whose count
// changed: first those it no longer refers to.
func (r *referenceCounter) set(name string, classes []string) []string {
	before := r.classes[name]
	gone, come := difference(before, classes), difference(classes, before)
	for _, class := range gone {
		if r.count[class]--; r.count[class] == 0 {
			delete(r.count, class)
		}
	}
	for _, class := range come {
		r.count[class]++
	}
	r.classes[name] = classes
	if len(classes) == 0 {
		delete(r.classes, name)
	}
	return append(gone, come...)
}

// difference are those of a that are not in b, both sorted.
func difference(a, b []string) []string {
	var rest []string
	for _, class := range a {
		if _, found := slices.BinarySearch(b, class); !found {
			rest = append(rest, class)
		}
	}
	return rest
}
