package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file tracks the default class of the cluster.

// IsDefaultClassAnnotation makes the class the default of the cluster if the value is `"true"`. See
// docs/guides/classes.md#a-default-for-all.
//
// Type: annotation. On: AffinityClass. Set by: admin.
//
//reference:table policy-keys
const IsDefaultClassAnnotation = "affinity.cozystack.io/is-default-class"

// DefaultClasses returns the valid classes that have IsDefaultClassAnnotation and are not being deleted,
// newest first. Only the first has an effect. The result is shared and must not be modified.
func (s *Snapshot) DefaultClasses() []string {
	if s.defaults == nil {
		return nil
	}
	return *s.defaults
}

func isMarkedDefault(class *v1alpha1.AffinityClass) bool {
	return class.Annotations[IsDefaultClassAnnotation] == "true" && class.DeletionTimestamp == nil
}

// indexDefault updates the list of default classes after the named class has changed.
// It modifies s, so call it only on a new snapshot.
func (s *Snapshot) indexDefault(name string) {
	names := slices.DeleteFunc(slices.Clone(s.DefaultClasses()), func(other string) bool { return other == name })
	if entry, ok := s.classes.get(name); ok && entry.isDefault && entry.err == nil {
		names = append(names, name)
		slices.SortFunc(names, s.newerFirst)
	}
	s.defaults = &names
}

// newerFirst orders classes from newest to oldest, and then by name. GetDefaultClass in pkg/volume/util of
// Kubernetes 1.37 orders default StorageClasses in the same way. A class without a creation time comes
// from a file, and will be the newest once it is applied.
func (s *Snapshot) newerFirst(a, b string) int {
	first, _ := s.classes.get(a)
	second, _ := s.classes.get(b)
	// The zero time compares as the oldest but must count as the newest, so reverse the order for it.
	byAge := second.created.Compare(first.created.Time)
	if first.created.IsZero() || second.created.IsZero() {
		byAge = -byAge
	}
	return cmp.Or(byAge, strings.Compare(a, b))
}

// takesClusterDefault reports whether the cluster has a default class, and the namespace is governed and
// has not opted out of it.
func (s *Snapshot) takesClusterDefault(namespace *Namespace) bool {
	return len(s.DefaultClasses()) > 0 && namespace.isGoverned() && !namespace.NoClusterDefault
}

// applyClusterDefault makes the cluster's default class the default of the namespace that t describes. Call it only
// if takesClusterDefault is true, which ensures that there is such a class.
//
// It does nothing unless the namespace is allowed to use the class. If the class is exclusive, which means that it
// reserves its nodes, the namespace also needs a grant.
func (s *Snapshot) applyClusterDefault(t *NamespacePolicy) {
	name := s.DefaultClasses()[0]
	class, _ := s.Class(name) // only valid classes are listed
	isShared := len(class.ExclusiveTaints()) == 0
	if t.Allows(name) && (isShared || t.Grants(name)) {
		t.Default = name
		t.DefaultByCluster = true
	}
}

// ReleaseDefault returns the class of a new HelmRelease that names none, or "". That is never the default
// of the cluster, which applies to each Pod instead: a release's class would also reach its DaemonSets, and
// would change the values of charts whose owners have not asked for a class.
func (t *NamespacePolicy) ReleaseDefault() string {
	if t.DefaultByCluster {
		return ""
	}
	return t.Default
}
