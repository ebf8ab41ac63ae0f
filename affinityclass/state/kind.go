package state

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Kind describes a Kubernetes kind that a State can hold: how to list it, which of its fields to
// keep, and how it updates the State. See registry.go for all of them.
type Kind struct {
	schema.GroupVersionKind
	// Resource is the plural name used by kubectl and in messages, such as "nodes".
	Resource string
	// Cluster is true for a cluster-scoped kind.
	Cluster bool
	// Optional is true if a cluster need not serve the kind. It then counts as having no objects.
	Optional bool
	// Preferred is true if the kind is read in the cluster's preferred version.
	Preferred bool
	// Fields is the field selector for lists and watches, and may be empty. Watched is an
	// additional field selector for watches.
	Fields, Watched string

	category  category
	newObject func() client.Object
	hasType   func(client.Object) bool           // see Is
	strip     func(Options, client.Object)       // see Cut; may be nil
	relevant  func(Options, client.Object) bool  // see Counts; may be nil
	set       func(*State, client.Object) error  // applies an added or changed object
	remove    func(*State, types.NamespacedName) // applies a deletion
}

// category groups kinds by what they are used for.
type category int

const (
	policyKinds     category = iota // classes, exemptions, Tenants, namespaces and releases
	nodeAndPodKinds                 // nodes and scheduled Pods
	constraintKinds                 // quotas, disruption budgets, Machines and node pools
	admissionKinds                  // LimitRanges, PriorityClasses and RuntimeClasses
	storageKinds                    // volumes and their topology
	deviceKinds                     // dynamic resource allocation
)

// Extent selects how much placement data a State keeps.
type Extent string

const (
	// PoliciesOnly keeps no placement data.
	PoliciesOnly Extent = "PoliciesOnly"
	// TagsOnly keeps nodes and the scheduled Pods that have a tag, which is enough to evaluate
	// binary affinity.
	TagsOnly Extent = "TagsOnly"
	// Previews keeps nodes, all scheduled Pods, namespace labels, storage objects and the Admission
	// kinds, which is enough for the server's previews.
	Previews Extent = "Previews"
	// Everything also keeps quotas, devices and Machines.
	Everything Extent = "Everything"
)

// ignored reports whether a State with these options does not use the kind.
// A kind is used if the Extent includes it or Options.Whole lists it. The exception is Tenant,
// which is never used if Tenants are read from HelmReleases.
//
// Kinds leaves out an ignored kind. State.Set still accepts the objects of an ignored kind of admissionKinds.
func (k *Kind) ignored(options Options) bool {
	if k.GroupKind() == Tenant && options.Tenants == FromReleases {
		return true
	}
	return !k.isIn(options.Extent) && !options.keepsWhole(k.GroupKind())
}

// isIn reports whether an Extent includes the kind.
func (k *Kind) isIn(extent Extent) bool {
	// A RuntimeClass adds a node selector to its Pods, which can decide whether a Pod template satisfies its
	// class. So it is needed even without previews, unlike the other admissionKinds.
	if k.GroupKind() == RuntimeClass {
		return extent != PoliciesOnly
	}

	switch k.category {
	case nodeAndPodKinds:
		return extent != PoliciesOnly
	case storageKinds, admissionKinds:
		return extent == Previews || extent == Everything
	case constraintKinds, deviceKinds:
		return extent == Everything
	default:
		return true
	}
}

func (o *Options) keepsWhole(kind schema.GroupKind) bool { return slices.Contains(o.Whole, kind) }

// New returns an empty object of the kind.
func (k *Kind) New() client.Object {
	object := k.newObject()
	object.GetObjectKind().SetGroupVersionKind(k.GroupVersionKind)
	return object
}

// Strip strips, in place, the fields that a State with these options does not read. It keeps the
// resourceVersion, which a watch needs, and is idempotent.
func (k *Kind) Strip(options Options, object client.Object) {
	if k.strip != nil {
		k.strip(options, object)
	}
}

// Is reports whether an object has the Go type of this kind.
func (k *Kind) Is(object client.Object) bool { return k.hasType(object) }

// Counts reports whether a State with these options keeps the object. For example, it does not keep
// a Pod that has finished.
func (k *Kind) Counts(options Options, object client.Object) bool {
	return k.relevant == nil || k.relevant(options, object)
}

// Lookup returns the registered Kind, or nil if a State does not use the kind.
func Lookup(kind schema.GroupKind) *Kind { return registryByKind()[kind] }

// Kinds returns the kinds that a State with these options uses, in registry order: a kind comes
// before the kinds that refer to it.
func Kinds(options Options) []*Kind {
	var kinds []*Kind
	for _, entry := range registry() {
		if !entry.ignored(options) {
			kinds = append(kinds, entry)
		}
	}
	return kinds
}

// Resource returns the plural name of a kind. For an unregistered kind it guesses the name.
func Resource(kind schema.GroupKind) string {
	if entry := registryByKind()[kind]; entry != nil {
		return entry.Resource
	}
	return strings.ToLower(kind.Kind) + "s"
}

// newKind completes a registry entry with typed functions that create, set and remove its objects.
func newKind[T client.Object](entry Kind, newObject func() T, set func(*State, T) error, remove func(*State, types.NamespacedName)) *Kind {
	entry.newObject = func() client.Object { return newObject() }
	entry.hasType = func(object client.Object) bool {
		_, ok := object.(T)
		return ok
	}
	entry.set = func(s *State, object client.Object) error {
		typed, ok := object.(T)
		if !ok {
			return fmt.Errorf("%T is not an object of kind %s", object, entry.Kind)
		}
		return set(s, typed)
	}
	entry.remove = remove
	return &entry
}

// newPlacementKind returns a registry entry whose objects go into the placement snapshot unchanged.
func newPlacementKind[T client.Object](entry Kind, newObject func() T) *Kind {
	set := func(s *State, object T) error {
		s.placement.Set(object)
		return nil
	}
	remove := func(s *State, name types.NamespacedName) {
		s.placement.Remove(placement.ObjectKind(entry.Kind), name)
	}
	return newKind(entry, newObject, set, remove)
}

// newPassiveKind returns a registry entry whose objects update neither the policy nor the placement snapshot.
func newPassiveKind[T client.Object](entry Kind, newObject func() T) *Kind {
	return newKind(entry, newObject, func(*State, T) error { return nil }, func(*State, types.NamespacedName) {})
}

// empty returns a new object of the type T. It is the newObject function of a registry entry.
func empty[T any]() *T { return new(T) }

// Placing returns the kinds, other than storage and devices, that determine where a Pod or Machine
// can be scheduled.
func Placing() []schema.GroupKind {
	return []schema.GroupKind{
		Node, Namespace, Pod, ResourceQuota, PriorityClass, Machine, MachineQuota,
	}
}
