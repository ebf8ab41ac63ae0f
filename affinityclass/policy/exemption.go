package policy

import (
	"time"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file stores AffinityExemptions in the policy snapshot.

// WithExemption returns a snapshot with the exemption added or replaced. An invalid exemption is
// left out, so it exempts nothing.
func (s *Snapshot) WithExemption(exemption *v1alpha1.AffinityExemption) *Snapshot {
	compiled, err := affinityclass.CompileExemption(exemption)
	if err != nil {
		return s.WithoutExemption(exemption.Name)
	}
	next := *s
	next.exemptions = s.exemptions.with(exemption.Name, compiled)
	return &next
}

// WithoutExemption returns a snapshot without the named exemption.
func (s *Snapshot) WithoutExemption(name string) *Snapshot {
	exemptions, found := s.exemptions.without(name)
	if !found {
		return s
	}
	next := *s
	next.exemptions = exemptions
	return &next
}

// Exemptions returns all exemptions, sorted by name.
func (s *Snapshot) Exemptions() []*affinityclass.Exemption {
	var all []*affinityclass.Exemption
	for _, exemption := range s.exemptions.withPrefix("") {
		all = append(all, exemption)
	}
	return all
}

// Exempt returns the first exemption, by name, that covers the creation of a Pod at the given time.
// A ServiceAccount in a namespace that a label governs is never covered: any Pod there can run as it,
// so it does not prove that a platform controller made the request.
func (s *Snapshot) Exempt(c affinityclass.Creation, now time.Time) (*affinityclass.Exemption, bool) {
	if namespace, _, ok := affinityclass.ServiceAccount(c.Username); ok {
		settings, governed := s.Namespace(namespace)
		governedByLabel := governed && !settings.Unlabelled // as opposed to a cluster-wide setting
		if governedByLabel {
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
