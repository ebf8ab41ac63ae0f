package cluster

import (
	"maps"
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file indexes the scheduled Pods and Kairon Machines (virtual machines) of each namespace.
// There are two indexes, so that the replicas of a workload are matched once instead of once each. A
// labelGroup holds the Pods with equal labels, and a sharedTerm holds those with an equal affinity term.

// namespace holds a namespace's labels and indexes the Pods and Machines scheduled in it.
type namespace struct {
	podinfo.Namespace
	groups map[labelSet]*labelGroup
	tagged map[*labelGroup]struct{} // groups that have binary affinity tags
	// existingTerms holds the terms of scheduled Pods that name this namespace.
	existingTerms map[*sharedTerm]struct{}
}

// labelGroup holds the Pods of one namespace that have identical labels, so a selector is evaluated
// once per group.
type labelGroup struct {
	In      *namespace
	Labels  labelSet
	Tags    []string // sorted
	members []*Placed
}

// sharedTerm is one affinity term with all the scheduled Pods that have an equivalent term.
type sharedTerm struct {
	*podinfo.Term
	id          string // the result of Term.Identity
	holders     []holder
	occurrences int // sum of holders' times
}

// holder is a Pod that has a term. Each repetition of the term counts in scores.
type holder struct {
	*Placed
	times int
}

// addHolder records one occurrence of the term in p.
// A Pod's terms are added together, so if p is already a holder, it is the last one.
func (t *sharedTerm) addHolder(p *Placed) {
	if len(t.holders) == 0 || t.holders[len(t.holders)-1].Placed != p {
		t.holders = append(t.holders, holder{Placed: p})
	}
	t.holders[len(t.holders)-1].times++
	t.occurrences++
}

// SetNamespace records a namespace's labels.
func (s *Snapshot) SetNamespace(object *v1.Namespace) {
	ns := s.ensureNamespace(object.Name)
	ns.Present = true
	ns.Labels = maps.Clone(object.Labels)
}

// RemoveNamespace removes a namespace's labels. Its Pods stay until they are removed individually.
func (s *Snapshot) RemoveNamespace(name string) {
	if ns, ok := s.namespaces[name]; ok {
		ns.Present = false
		ns.Labels = nil
		s.deleteNamespaceIfUnused(ns)
	}
}

func (s *Snapshot) ensureNamespace(name string) *namespace {
	ns, ok := s.namespaces[name]
	if !ok {
		ns = &namespace{
			Namespace: podinfo.Namespace{Name: name}, groups: map[labelSet]*labelGroup{},
			tagged: map[*labelGroup]struct{}{}, existingTerms: map[*sharedTerm]struct{}{},
		}
		s.namespaces[name] = ns
	}
	return ns
}

// deleteNamespaceIfUnused deletes the entry if the namespace does not exist and no Pod or term
// refers to it.
func (s *Snapshot) deleteNamespaceIfUnused(ns *namespace) {
	if !ns.Present && len(ns.groups) == 0 && len(ns.existingTerms) == 0 {
		delete(s.namespaces, ns.Name)
	}
}

// ensureGroup returns the group for a namespace and labels, creating it if necessary.
func (s *Snapshot) ensureGroup(inNamespace string, labels map[string]string) *labelGroup {
	ns := s.ensureNamespace(inNamespace)
	set := newLabelSet(labels)

	group, ok := ns.groups[set]
	if !ok {
		group = &labelGroup{In: ns, Labels: set, Tags: binaryaffinity.TagsOf(labels)}
		ns.groups[set] = group
		if len(group.Tags) > 0 {
			ns.tagged[group] = struct{}{}
		}
	}
	return group
}

// internTerm returns the indexed term that is equivalent to term, adding it if necessary.
func (s *Snapshot) internTerm(term *podinfo.Term) *sharedTerm {
	id := term.Identity()
	if shared, ok := s.terms[id]; ok {
		return shared
	}

	t := &sharedTerm{Term: term, id: id}
	s.terms[id] = t
	if t.NamespaceSelector != nil {
		s.namespaceSelectorTerms[t] = struct{}{}
	}
	for _, name := range t.Namespaces {
		s.ensureNamespace(name).existingTerms[t] = struct{}{}
	}
	return t
}

// releaseTerm removes one occurrence of the term in p, and removes the term from the index after
// the last one. p must be a holder of the term.
func (s *Snapshot) releaseTerm(t *sharedTerm, p *Placed) {
	i := slices.IndexFunc(t.holders, func(h holder) bool { return h.Placed == p })
	t.holders[i].times--
	if t.holders[i].times == 0 {
		t.holders = slices.Delete(t.holders, i, i+1)
	}

	t.occurrences--
	if t.occurrences > 0 {
		return
	}

	delete(s.terms, t.id)
	delete(s.namespaceSelectorTerms, t)
	for _, name := range t.Namespaces {
		ns := s.namespaces[name]
		delete(ns.existingTerms, t)
		s.deleteNamespaceIfUnused(ns)
	}
}
