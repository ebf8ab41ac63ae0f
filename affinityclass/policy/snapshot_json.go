package policy

import (
	"iter"
	"maps"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Basis is the JSON-serializable form of a Snapshot.
type Basis struct {
	Classes    []v1alpha1.AffinityClass     `json:"classes"`
	Exemptions []v1alpha1.AffinityExemption `json:"exemptions"`
	Tenants    []Tenant                     `json:"tenants"`
	Namespaces map[string]Namespace         `json:"namespaces"` // governed namespaces only
}

// Governed iterates over the governed namespaces and their settings.
func (s *Snapshot) Governed() iter.Seq2[string, Namespace] {
	return func(yield func(string, Namespace) bool) {
		for name, entry := range s.governed.withPrefix("") {
			if !yield(name, entry.Namespace) {
				return
			}
		}
	}
}

// Basis returns the serializable form of the snapshot. Objects keep only their names and specs.
// A class that is marked as the default also keeps that annotation and its creation time, because the newest of
// several such classes applies.
func (s *Snapshot) Basis() *Basis {
	b := &Basis{Namespaces: maps.Collect(s.Governed())}
	for name, entry := range s.classes.withPrefix("") { // the empty prefix selects all entries, sorted by name
		class := v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: entry.spec}
		if entry.isDefault {
			class.Annotations = map[string]string{IsDefaultClassAnnotation: "true"}
			class.CreationTimestamp = entry.created
		}
		b.Classes = append(b.Classes, class)
	}
	for name, exemption := range s.exemptions.withPrefix("") {
		b.Exemptions = append(b.Exemptions, v1alpha1.AffinityExemption{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: exemption.Spec()})
	}
	for _, tenant := range s.tenants.withPrefix("") {
		b.Tenants = append(b.Tenants, tenant.Tenant)
	}
	return b
}

// Snapshot rebuilds a snapshot that evaluates Pods like the original.
func (b *Basis) Snapshot() *Snapshot {
	s := New()
	for i := range b.Classes {
		s = s.With(&b.Classes[i])
	}
	for i := range b.Exemptions {
		s = s.WithExemption(&b.Exemptions[i])
	}
	for _, tenant := range b.Tenants {
		s = s.WithTenant(tenant)
	}
	for name, namespace := range b.Namespaces {
		s = s.WithNamespace(name, namespace)
	}
	return s
}
