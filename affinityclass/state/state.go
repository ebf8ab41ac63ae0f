package state

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Options say what a State is to know; the zero Options are those of a cluster whose
// Tenants are of our own kind, with whatever bears on placement.
type Options struct {
	// Scope says which namespaces are governed.
	Scope policy.Scope
	// Binary is how binary values are judged by what is known.
	Binary policy.Binary
	// Tenants is what Tenants are read from; empty: FromTenants.
	Tenants TenantSource
	// Extent is how much is kept of what is placed; empty: Everything.
	Extent Extent
	// Tentative keeps a tenant's namespace that is not governed too: for who asks what
	// would be said there if it were.
	Tentative bool
	// Whole are kinds of which each object is kept as it was set, for Objects: as its feed
	// leaves it, which is whole of lists and files, and cut of a watch.
	Whole []schema.GroupKind
	// Placed, where it is set, has the nodes and the Pods that the State will be given, and nothing
	// else. It becomes its placement, and they are not placed again.
	Placed *placement.Snapshot
	// Observe is told of each change of a release and of a Tenant, under the lock of the
	// State: it must not block, nor ask the State.
	Observe Observer
}

// Observer is told of changes; nil before or after stands for nothing.
type Observer struct {
	Release func(before, after *lineage.Object)
	Tenant  func(tenant policy.Tenant, gone bool)
	Object  func(kind schema.GroupKind, object client.Object)      // each that is set
	Gone    func(kind schema.GroupKind, name types.NamespacedName) // each that is gone
}

// State is what is known. Make one with New. It is safe for concurrent use.
type State struct {
	options  Options
	policy   atomic.Pointer[policy.Snapshot]
	changes  atomic.Int64
	releases *Releases

	placementMu sync.RWMutex // guards placement; never awaited under mu, or a slow preview would hold the policy back
	placement   *placement.Snapshot
	prePlaced   bool // it had the nodes and Pods from the start
	// nodesDeferred says that the nodes are kept whole alone so far: of a State without the extent for
	// previews, few ever ask what is placed.
	nodesDeferred atomic.Bool

	mu        sync.RWMutex // guards what follows, and is held while policy changes
	whole     map[schema.GroupKind]map[types.NamespacedName]client.Object
	setCounts map[schema.GroupKind]int
	unread    unreadReasons
}

// New makes a State that knows nothing.
func New(options Options) *State {
	if options.Tenants == "" {
		options.Tenants = FromTenants
	}
	if options.Extent == "" {
		options.Extent = Everything
	}
	s := &State{
		options: options, releases: newReleases(), placement: cmp.Or(options.Placed, placement.NewSnapshot()),
		whole:     map[schema.GroupKind]map[types.NamespacedName]client.Object{},
		setCounts: map[schema.GroupKind]int{}, unread: unreadReasons{},
	}
	s.prePlaced, s.options.Placed = options.Placed != nil, nil // no other State is to be made with it
	for _, kind := range options.Whole {
		s.whole[kind] = map[types.NamespacedName]client.Object{}
	}
	s.nodesDeferred.Store(options.keepsWhole(Node) && (options.Extent == PoliciesOnly || options.Extent == TagsOnly))
	s.policy.Store(policy.New())
	for _, kind := range Storage(options) { // until SetUnread says otherwise
		s.placement.SetRead(placement.ObjectKind(kind.Kind), false)
	}
	return s
}

// Set records that objects of a kind exist in this form, which replaces the one before. They
// must not change afterwards. A kind that is in no entry of the table is passed over. The error
// says what of an object cannot be understood; those after it may not have been set.
func (s *State) Set(kind schema.GroupKind, objects ...client.Object) error {
	entry := s.activeKind(kind)
	switch {
	case entry == nil:
		return nil
	case len(objects) > 1 && entry.category != policyKinds && kind != Node: // which may be put off, and placed from the record
		placed := make(chan error)
		go func() { placed <- s.updatePlacement(entry, objects) }()
		return cmp.Or(s.record(entry, objects), <-placed)
	}
	if err := s.record(entry, objects); err != nil {
		return err
	}
	return s.updatePlacement(entry, objects)
}

// record keeps what does not bear on a placement, which somebody may be reading for long.
func (s *State) record(entry *Kind, objects []client.Object) error {
	kind := entry.GroupKind()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.setCounts[kind] += len(objects)
	whole, notify := s.whole[kind], s.options.Observe.Object
	return entry.forEach(objects, func(object client.Object) error {
		if whole != nil {
			whole[client.ObjectKeyFromObject(object)] = object
		}
		if notify != nil {
			notify(kind, object)
		}
		if entry.category != policyKinds {
			return nil
		}
		return entry.set(s, object)
	})
}

// updatePlacement keeps what does.
func (s *State) updatePlacement(entry *Kind, objects []client.Object) (err error) {
	set := func(object client.Object) error { return entry.set(s, object) }
	if entry.GroupKind() == Namespace && (s.options.Extent == Previews || s.options.Extent == Everything) {
		set = func(object client.Object) error {
			if namespace, is := object.(*corev1.Namespace); is {
				s.placement.SetNamespace(namespace)
			}
			return nil
		}
	} else if entry.category == policyKinds || entry.category == nodeAndPodKinds && s.prePlaced {
		return nil
	}
	s.withPlacementLock(func() { err = entry.forEach(objects, set) })
	return err
}

func (k *Kind) forEach(objects []client.Object, set func(client.Object) error) error {
	for _, object := range objects {
		if err := set(object); err != nil {
			return fmt.Errorf("read %s %s: %w", k.Kind, client.ObjectKeyFromObject(object), err)
		}
	}
	return nil
}

// Gone records that no object of the kind has the name.
func (s *State) Gone(kind schema.GroupKind, name types.NamespacedName) {
	entry := s.activeKind(kind)
	if entry == nil {
		return
	}
	s.mu.Lock()
	delete(s.whole[kind], name)
	if notify := s.options.Observe.Gone; notify != nil {
		notify(kind, name)
	}
	if entry.category == policyKinds {
		entry.remove(s, name)
	}
	s.mu.Unlock()
	if entry.category != policyKinds {
		s.withPlacementLock(func() { entry.remove(s, name) })
	}
	if kind == Namespace {
		s.withPlacementLock(func() { s.placement.RemoveNamespace(name.Name) })
	}
}

// withPlacementLock changes what is placed, once nobody reads it.
func (s *State) withPlacementLock(change func()) {
	s.placementMu.Lock()
	defer s.placementMu.Unlock()
	change()
}

func (s *State) activeKind(kind schema.GroupKind) *Kind {
	entry, ok := registryByKind()[kind]
	if !ok || entry.ignored(s.options) {
		return nil
	}
	return entry
}

// Policy is what was decided about classes, exemptions, tenants and namespaces.
func (s *State) Policy() *policy.Snapshot { return s.policy.Load() }

// swapPolicy replaces the policy, under the lock, and counts what is a change.
func (s *State) swapPolicy(next *policy.Snapshot) {
	if s.policy.Swap(next) != next {
		s.changes.Add(1)
	}
}

// Changes counts how often the policy changed.
func (s *State) Changes() int64 { return s.changes.Load() }

// Releases are the HelmReleases.
func (s *State) Releases() *Releases { return s.releases }

// Placed calls f with what is placed where, and holds changes back meanwhile. f must not
// keep the snapshot, nor call the State.
func (s *State) Placed(f func(*placement.Snapshot)) {
	s.placeDeferredNodes()
	s.placementMu.RLock()
	defer s.placementMu.RUnlock()
	f(s.placement)
}

// Placement is what is placed where, of a State that changes no more.
func (s *State) Placement() *placement.Snapshot {
	s.placeDeferredNodes()
	return s.placement
}

// Held is how often an object of the kind was set.
func (s *State) Held(kind schema.GroupKind) int {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.setCounts[kind]
}

// Options are those that the State was made with, but for Placed.
func (s *State) Options() Options { return s.options }

// Fork is a State of its own with the policy, the releases and what is kept whole of this one as
// they are now, for who asks what would be. No Pod is placed in it, and nobody observes it.
func (s *State) Fork() *State {
	options := s.options
	options.Extent, options.Tentative, options.Observe = TagsOnly, true, Observer{}
	fork := New(options)
	s.mu.RLock()
	fork.policy.Store(s.Policy())
	fork.unread, fork.setCounts = maps.Clone(s.unread), maps.Clone(s.setCounts)
	for kind, objects := range s.whole {
		fork.whole[kind] = maps.Clone(objects)
	}
	s.mu.RUnlock()
	for _, release := range s.releases.All() {
		fork.releases.set(release)
	}
	return fork
}

// Object is one of a kind that is kept whole; false when there is none of the name. It is
// shared and not to be changed.
func Object[T client.Object](s *State, kind schema.GroupKind, name types.NamespacedName) (T, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	typed, ok := s.whole[kind][name].(T)
	return typed, ok
}

// Objects are those of a kind that is kept whole, by namespace and name. They are shared
// and not to be changed.
func Objects[T client.Object](s *State, kind schema.GroupKind) []T {
	s.mu.RLock()
	defer s.mu.RUnlock()
	whole := s.whole[kind]
	objects, names := make([]T, 0, len(whole)), slices.AppendSeq(make([]types.NamespacedName, 0, len(whole)), maps.Keys(whole))
	slices.SortFunc(names, compareNames)
	for _, name := range names {
		if typed, ok := whole[name].(T); ok {
			objects = append(objects, typed)
		}
	}
	return objects
}
