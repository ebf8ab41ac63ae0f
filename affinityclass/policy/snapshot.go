// Package policy is a pure snapshot of what was decided about classes: the
// AffinityClasses and AffinityExemptions of the cluster, compiled; which namespaces
// are governed, and what tenants leave to them; and what becomes of a release by it.
//
// Package state keeps a Snapshot current, by what a watch, lists or files tell it.
// A Snapshot is immutable: a change gives a new one, which shares with the
// old what did not change, and costs what it touches however large the cluster is.
package policy

import (
	"errors"
	"reflect"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// ErrClassNotFound says that the snapshot has no class of that name.
var ErrClassNotFound = errors.New("AffinityClass not found")

// Unread says which objects, other than classes and Tenants, could not be read, where a
// policy was to be made of them.
type Unread struct {
	What   string // for people, such as "the AffinityExemptions"
	Reason error  // the API server's
}

func (u *Unread) Error() string { return "read " + u.What + ": " + u.Reason.Error() }

// Unwrap gives the reason.
func (u *Unread) Unwrap() error { return u.Reason }

// Snapshot holds classes, exemptions, tenants and governed namespaces. Make one
// with New.
type Snapshot struct {
	classes    immutableMap[*classEntry]
	exemptions immutableMap[*affinityclass.Exemption]
	governed   immutableMap[Namespace]    // absent: not governed
	tenants    immutableMap[*tenantEntry] // by the namespace that they govern

	version *version // of classes and tenants
}

// version is told from others by its address. It is not empty, for all that is empty
// has one address.
type version struct{ _ byte }

// classEntry keeps a class that does not compile too: its Pods are refused for that
// reason, not because it is absent.
type classEntry struct {
	class *affinityclass.Class
	err   error
	spec  v1alpha1.AffinityClassSpec

	terminating bool
}

// matches says whether a change of a class is none of what is kept, such as one of its
// status. Its generation does not tell: a class that is made anew has that of the one before, and
// so has one that was edited in a file.
func (e *classEntry) matches(class *v1alpha1.AffinityClass) bool {
	return reflect.DeepEqual(&e.spec, &class.Spec) && e.terminating == (class.DeletionTimestamp != nil)
}

// New makes a snapshot of these classes; of two with one name the later wins.
func New(classes ...*v1alpha1.AffinityClass) *Snapshot {
	s := &Snapshot{version: &version{}}
	for _, class := range classes {
		s.classes = s.classes.with(class.Name, compileClass(class))
	}
	return s
}

// With returns a snapshot in which class replaces the one of its name.
func (s *Snapshot) With(class *v1alpha1.AffinityClass) *Snapshot {
	if before, ok := s.classes.get(class.Name); ok && before.matches(class) {
		return s
	}
	next := s.withNewVersion()
	next.classes = s.classes.with(class.Name, compileClass(class))
	return next
}

// Without returns a snapshot that lacks the named class.
func (s *Snapshot) Without(name string) *Snapshot {
	classes, found := s.classes.without(name)
	if !found {
		return s
	}
	next := s.withNewVersion()
	next.classes = classes
	return next
}

// Only returns a snapshot of these classes, exemptions and tenants alone, with the
// governed namespaces of s.
func (s *Snapshot) Only(classes []*v1alpha1.AffinityClass, exemptions []v1alpha1.AffinityExemption, tenants []Tenant) *Snapshot {
	only := New(classes...)
	only.governed = s.governed
	for i := range exemptions {
		only = only.WithExemption(&exemptions[i])
	}
	for _, tenant := range tenants {
		only = only.WithTenant(tenant)
	}
	return only
}

// withNewVersion is a copy whose classes or tenants are about to be others.
func (s *Snapshot) withNewVersion() *Snapshot {
	next := *s
	next.version = &version{}
	return &next
}

// Class returns the named class. The error is ErrClassNotFound, or says why the
// stored class cannot hold a Pod (affinityclass.ErrNoSelector).
func (s *Snapshot) Class(name string) (*affinityclass.Class, error) {
	found, ok := s.classes.get(name)
	if !ok {
		return nil, ErrClassNotFound
	}
	return found.class, found.err
}

// Names lists the classes, sorted.
func (s *Snapshot) Names() []string { return s.classes.names("") }

func compileClass(class *v1alpha1.AffinityClass) *classEntry {
	compiled, err := affinityclass.Compile(class)
	return &classEntry{class: compiled, err: err, spec: *class.Spec.DeepCopy(), terminating: class.DeletionTimestamp != nil}
}
