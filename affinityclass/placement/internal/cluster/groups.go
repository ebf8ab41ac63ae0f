package cluster

import (
	"maps"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// namespace is what is known of a namespace and who is placed in it.
type namespace struct {
	podinfo.Namespace
	groups map[labelSet]*labelGroup
	tagged map[*labelGroup]struct{} // those that bear tags
	// existingTerms are the terms of placed Pods that name this namespace.
	existingTerms map[*sharedTerm]struct{}
}

// labelGroup is the Pods of one namespace with the same labels. A selector is asked
// once for all of them.
type labelGroup struct {
	In      *namespace
	Labels  labelSet
	Tags    []string // sorted; nil for most
	members []*Placed
}

// sharedTerm is a term of placed Pods that means the same.
type sharedTerm struct {
	*podinfo.Term
	id      string
	holders []holder
	held    int // by all of them, how many times
}

// holder is a Pod that has a term, and how many times: each counts in scores.
type holder struct {
	*Placed
	times int
}

// hold notes that a Pod has the term, or has it once more.
func (t *sharedTerm) hold(p *Placed) {
	if len(t.holders) == 0 || t.holders[len(t.holders)-1].Placed != p {
		t.holders = append(t.holders, holder{Placed: p})
	}
	t.holders[len(t.holders)-1].times++
	t.held++
}

// SetNamespace records a namespace's labels.
func (s *Snapshot) SetNamespace(object *v1.Namespace) {
	ns := s.namespace(object.Name)
	ns.Present, ns.Labels = true, maps.Clone(object.Labels)
}

// RemoveNamespace forgets a namespace's labels. Its Pods stay until they are
// removed themselves.
func (s *Snapshot) RemoveNamespace(name string) {
	if ns, ok := s.namespaces[name]; ok {
		ns.Present, ns.Labels = false, nil
		s.forget(ns)
	}
}

func (s *Snapshot) namespace(name string) *namespace {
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

// forget drops a namespace that nothing speaks of any more.
func (s *Snapshot) forget(ns *namespace) {
	if !ns.Present && len(ns.groups) == 0 && len(ns.existingTerms) == 0 {
		delete(s.namespaces, ns.Name)
	}
}

// group is the one of some labels, new where there is none.
func (s *Snapshot) group(inNamespace string, of map[string]string) *labelGroup {
	ns, set := s.namespace(inNamespace), newLabelSet(of)
	group, ok := ns.groups[set]
	if !ok {
		group = &labelGroup{In: ns, Labels: set, Tags: binaryaffinity.TagsOf(of)}
		ns.groups[set] = group
		if len(group.Tags) > 0 {
			ns.tagged[group] = struct{}{}
		}
	}
	return group
}

func (s *Snapshot) dropGroup(group *labelGroup) {
	delete(group.In.groups, group.Labels)
	delete(group.In.tagged, group)
	s.forget(group.In)
}

// sharedTerm is the one term in the index that means the same.
func (s *Snapshot) sharedTerm(of *podinfo.Term) *sharedTerm {
	id := of.Identity()
	if shared, ok := s.terms[id]; ok {
		return shared
	}
	t := &sharedTerm{Term: of, id: id}
	s.terms[id] = t
	if t.NamespaceSelector != nil {
		s.wideTerms[t] = struct{}{}
	}
	for _, name := range t.Namespaces {
		s.namespace(name).existingTerms[t] = struct{}{}
	}
	return t
}

// dropTerm takes a holder out of its term, and the term out of the index with
// the last one.
func (s *Snapshot) dropTerm(t *sharedTerm, p *Placed) {
	i := slices.IndexFunc(t.holders, func(h holder) bool { return h.Placed == p })
	if t.holders[i].times--; t.holders[i].times == 0 {
		t.holders = slices.Delete(t.holders, i, i+1)
	}
	if t.held--; t.held > 0 {
		return
	}
	delete(s.terms, t.id)
	delete(s.wideTerms, t)
	for _, name := range t.Namespaces {
		ns := s.namespaces[name]
		delete(ns.existingTerms, t)
		s.forget(ns)
	}
}

// labelSet is a set of labels in one string, which takes a third of the memory of a map:
// by key, each key and each value ended by a zero, which neither has in it. Equal sets are
// equal, and selectors read one as it is, as labels.Labels.
type labelSet string

func newLabelSet(of map[string]string) labelSet {
	keys, text := make([]string, 0, 16), make([]byte, 0, 512) // on the stack, for most Pods
	for key := range of {
		keys = append(keys, key)
	}
	slices.Sort(keys)
	for _, key := range keys {
		text = append(append(text, key...), 0)
		text = append(append(text, of[key]...), 0)
	}
	return labelSet(text)
}

// Lookup returns a label's value, and whether there is one.
func (l labelSet) Lookup(key string) (string, bool) {
	for rest := string(l); rest != ""; {
		var name, value string
		name, rest, _ = strings.Cut(rest, "\x00")
		value, rest, _ = strings.Cut(rest, "\x00")
		if name == key {
			return value, true
		}
	}
	return "", false
}

// Has says whether there is such a label.
func (l labelSet) Has(key string) bool {
	_, ok := l.Lookup(key)
	return ok
}

// Get returns a label's value, empty when there is none.
func (l labelSet) Get(key string) string {
	value, _ := l.Lookup(key)
	return value
}

// LookSteps is what a group's labels add to what a selector costs.
func (l labelSet) LookSteps() int { return 2 + len(l)/256 }
