package state

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Kind is a entry of the table of kinds: all that the house knows of a kind that a
// decision reads.
type Kind struct {
	schema.GroupVersionKind
	// Resource is how messages and kubectl call its objects, such as "nodes".
	Resource string
	// Cluster says that its objects have no namespace.
	Cluster bool
	// Optional says that a cluster may do without the kind: one that does not serve it
	// has none of it.
	Optional bool
	// Preferred says that it is read in the version that the cluster prefers.
	Preferred bool
	// Fields selects the objects that are asked for, by kubectl's syntax; empty: all. Watched
	// selects, beyond that, those that are followed.
	Fields, Watched string

	category  category
	newObject func() client.Object
	hasType   func(client.Object) bool
	strip     func(Options, client.Object)
	relevant  func(Options, client.Object) bool
	set       func(*State, client.Object) error
	remove    func(*State, types.NamespacedName)
}

// category is what a kind is read for.
type category int

const (
	policyKinds     category = iota // classes, exemptions, tenants, namespaces, releases
	nodeAndPodKinds                 // nodes and placed Pods
	constraintKinds                 // whatever else bears on a placement
	storageKinds                    // where volumes are, and which nodes reach them
	deviceKinds                     // the same of devices
)

// Extent is how much is kept of what is placed.
type Extent string

const (
	// PoliciesOnly keeps nothing of it.
	PoliciesOnly Extent = "PoliciesOnly"
	// TagsOnly keeps the nodes and the placed Pods that bear a tag: what a constraint
	// on tags reads.
	TagsOnly Extent = "TagsOnly"
	// Previews keeps the nodes, all placed Pods, the labels of namespaces and where volumes
	// are: what a preview reads that a server gives.
	Previews Extent = "Previews"
	// Everything keeps quotas, priorities, devices and Machines as well.
	Everything Extent = "Everything"
)

// ignored says that the kind changes nothing in a State of these options.
func (k *Kind) ignored(options Options) bool {
	switch {
	case k.GroupKind() == Tenant && options.Tenants == FromReleases:
		return true
	case k.category == nodeAndPodKinds:
		return options.Extent == PoliciesOnly && !options.keepsWhole(k.GroupKind())
	case k.category == storageKinds:
		return options.Extent != Everything && options.Extent != Previews && !options.keepsWhole(k.GroupKind())
	case k.category == constraintKinds || k.category == deviceKinds:
		return options.Extent != Everything && !options.keepsWhole(k.GroupKind())
	}
	return false
}

func (o *Options) keepsWhole(kind schema.GroupKind) bool { return slices.Contains(o.Whole, kind) }

// New is an empty object of the kind.
func (k *Kind) New() client.Object {
	object := k.newObject()
	object.GetObjectKind().SetGroupVersionKind(k.GroupVersionKind)
	return object
}

// Cut takes from an object what a State of these options does not read. What is cut
// keeps its resourceVersion, by which a watch goes on; cutting twice is cutting once.
func (k *Kind) Cut(options Options, object client.Object) {
	if k.strip != nil {
		k.strip(options, object)
	}
}

// Is says whether an object has the type of the kind's.
func (k *Kind) Is(object client.Object) bool { return k.hasType(object) }

// Counts says whether a State of these options has a place for the object.
func (k *Kind) Counts(options Options, object client.Object) bool {
	return k.relevant == nil || k.relevant(options, object)
}

// Lookup is the entry of a kind; nil for a kind that no decision reads.
func Lookup(kind schema.GroupKind) *Kind { return registryByKind()[kind] }

// Kinds are the entries that a State of these options reads, in the order of the table:
// what others refer to comes first.
func Kinds(options Options) []*Kind {
	var kinds []*Kind
	for _, entry := range registry() {
		if !entry.ignored(options) {
			kinds = append(kinds, entry)
		}
	}
	return kinds
}

// Resource is how the objects of a kind are called; of one that is in no entry, its kind.
func Resource(kind schema.GroupKind) string {
	if entry := registryByKind()[kind]; entry != nil {
		return entry.Resource
	}
	return strings.ToLower(kind.Kind) + "s"
}

// newKind makes a entry of functions that know the type of its objects.
func newKind[T client.Object](entry Kind, empty func() T, set func(*State, T) error, gone func(*State, types.NamespacedName)) *Kind {
	entry.newObject = func() client.Object { return empty() }
	entry.hasType = func(object client.Object) bool { _, ok := object.(T); return ok }
	entry.set = func(s *State, object client.Object) error {
		typed, ok := object.(T)
		if !ok {
			return fmt.Errorf("%T is no object of kind %s", object, entry.Kind)
		}
		return set(s, typed)
	}
	entry.remove = gone
	return &entry
}

// Placing are the kinds that bear on where a Pod can be.
func Placing() []schema.GroupKind {
	return []schema.GroupKind{
		Node, Namespace, Pod, ResourceQuota, PriorityClass, Machine, MachineQuota,
	}
}
