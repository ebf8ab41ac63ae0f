package reconcile

import (
	"context"
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/types"
)

// Usage counts the releases, Tenants and Namespaces that refer to each class. The cost of an update
// does not depend on their number. It is safe for concurrent use.
type Usage struct {
	mu         sync.Mutex
	releases   referenceCounter
	delivered  referenceCounter
	tenants    referenceCounter
	namespaces referenceCounter
	changed    enqueuer
}

// NewUsage returns an empty Usage.
func NewUsage() *Usage {
	return &Usage{
		releases:   newReferenceCounter(),
		delivered:  newReferenceCounter(),
		tenants:    newReferenceCounter(),
		namespaces: newReferenceCounter(),
	}
}

// start is an event source for the class controller. It enqueues each class whose count changes,
// until ctx ends.
func (u *Usage) start(ctx context.Context, q queue) error {
	u.changed.attach(ctx, q)
	return nil
}

// Set replaces the classes that a release refers to. Pass none if the release was deleted.
func (u *Usage) Set(release string, classes ...string) { u.set(&u.releases, release, classes) }

// SetDelivered replaces the classes of which a release holds a copy. Pass none if the release was deleted.
func (u *Usage) SetDelivered(release string, classes ...string) {
	u.set(&u.delivered, release, classes)
}

// SetTenant replaces the classes that a Tenant allows or has as its default. Duplicates count once.
// Pass none if the Tenant was deleted.
func (u *Usage) SetTenant(tenant string, classes []string) { u.set(&u.tenants, tenant, classes) }

// SetNamespace replaces the classes that a Namespace's annotations refer to. Pass none if the
// Namespace was deleted.
func (u *Usage) SetNamespace(name string, classes []string) { u.set(&u.namespaces, name, classes) }

func (u *Usage) set(r *referenceCounter, name string, classes []string) {
	named := slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return class == "" })
	slices.Sort(named)

	u.mu.Lock()
	changed := r.set(name, slices.Compact(named))
	u.mu.Unlock()

	for _, class := range changed {
		u.changed.enqueueAfter(debounceDelay, types.NamespacedName{Name: class})
	}
}

// Of returns the numbers of releases and Tenants that refer to a class.
func (u *Usage) Of(class string) (releases, tenants int32) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.releases.count[class], u.tenants.count[class]
}

// Namespaces returns the number of Namespaces whose annotations refer to a class.
func (u *Usage) Namespaces(class string) int32 {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.namespaces.count[class]
}

// deliveredReleases returns the number of releases that hold a copy of a class.
func (u *Usage) deliveredReleases(class string) int32 {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.delivered.count[class]
}

// referenceCounter counts references to classes from one kind of object.
type referenceCounter struct {
	classes map[string][]string // by referrer, sorted
	count   map[string]int32    // by class
}

func newReferenceCounter() referenceCounter {
	return referenceCounter{classes: map[string][]string{}, count: map[string]int32{}}
}

// set replaces the classes of a referrer, which must be sorted. It returns the classes whose count
// changed, removed ones first.
func (r *referenceCounter) set(name string, classes []string) []string {
	before := r.classes[name]
	removed := difference(before, classes)
	added := difference(classes, before)

	for _, class := range removed {
		r.count[class]--
		if r.count[class] == 0 {
			delete(r.count, class)
		}
	}
	for _, class := range added {
		r.count[class]++
	}

	r.classes[name] = classes
	if len(classes) == 0 {
		delete(r.classes, name)
	}
	return append(removed, added...)
}

// difference returns the elements of a that are not in b. Both must be sorted.
func difference(a, b []string) []string {
	var rest []string
	for _, class := range a {
		if _, found := slices.BinarySearch(b, class); !found {
			rest = append(rest, class)
		}
	}
	return rest
}
