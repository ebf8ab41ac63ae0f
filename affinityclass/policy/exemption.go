package policy

import (
	"time"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// WithExemption returns a snapshot in which the exemption replaces the one of
// its name. One that cannot be read exempts nothing.
func (s *Snapshot) WithExemption(exemption *v1alpha1.AffinityExemption) *Snapshot {
	compiled, err := affinityclass.CompileExemption(exemption)
	if err != nil {
		return s.WithoutExemption(exemption.Name)
	}
	next := *s
	next.exemptions = s.exemptions.with(exemption.Name, compiled)
	return &next
}

// WithoutExemption returns a snapshot that lacks the named exemption.
func (s *Snapshot) WithoutExemption(name string) *Snapshot {
	exemptions, found := s.exemptions.without(name)
	if !found {
		return s
	}
	next := *s
	next.exemptions = exemptions
	return &next
}

// Exemptions are all of them, sorted by name.
func (s *Snapshot) Exemptions() []*affinityclass.Exemption {
	var all []*affinityclass.Exemption
	for _, exemption := range s.exemptions.withPrefix("") {
		all = append(all, exemption)
	}
	return all
}

// Exempt is the first exemption, by name, that covers the creation of a Pod at
// the moment now. A ServiceAccount of a governed namespace is never covered: any
// Pod there can wear it, so it is not evidence of a platform's controller.
func (s *Snapshot) Exempt(c affinityclass.Creation, now time.Time) (*affinityclass.Exemption, bool) {
	if namespace, _, ok := affinityclass.ServiceAccount(c.Username); ok {
		if _, governed := s.Namespace(namespace); governed {
			return nil, false
		}
	}
	for _, exemption := range s.exemptions.withPrefix("") {
		if exemption.Covers(c, now) {
			return exemption, true
		}
	}
	return nil, false
}
