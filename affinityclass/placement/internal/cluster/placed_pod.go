package cluster

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file defines the compact record of a Pod or Kairon Machine (a virtual machine) that is
// assigned to a node.

// Placed is a Pod or Machine that is assigned to a node. Rarely used fields are in Extra to save
// memory.
type Placed struct {
	Name  string
	uid   types.UID
	Group *labelGroup
	Node  *NodeInfo
	Usage Load
	Extra *podExtra
	Kind  podinfo.Kind
	// terminating Pods count for resources and ports, but not for topology spread.
	terminating bool
	// stopped Machines use no cpu, memory or quota. They keep their pinned CPUs and remain neighbours.
	stopped    bool
	groupIndex int32 // index in Group.members, for constant-time removal
	priority   int32
}

// podExtra holds the fields that most scheduled Pods do not need.
type podExtra struct {
	ports  []podinfo.HostPort
	Terms  []*sharedTerm
	daemon podinfo.Daemon
	// Volumes lists the volumes that can conflict with another Pod's.
	Volumes []podinfo.Volume
}

// newPodExtra returns the Pod's extra fields, or nil if it has none. Invalid terms are ignored.
func (s *Snapshot) newPodExtra(object *v1.Pod) *podExtra {
	daemon, isDaemon := podinfo.DaemonOf(object)
	extra := podExtra{ports: podinfo.HostPorts(object), Volumes: podinfo.Volumes(object), daemon: daemon}

	terms, _ := podinfo.PodTerms(object.Spec.Affinity, object.Namespace)
	for _, t := range terms {
		extra.Terms = append(extra.Terms, s.internTerm(t))
	}

	if !isDaemon && len(extra.ports)+len(extra.Volumes)+len(extra.Terms) == 0 {
		return nil
	}
	return new(extra)
}

// Key returns the namespace and name.
func (p *Placed) Key() types.NamespacedName {
	return types.NamespacedName{Namespace: p.Group.In.Name, Name: p.Name}
}

// ByName compares Pods by namespace and name. It makes the choice among several blocking Pods
// deterministic.
func ByName(a, b *Placed) int {
	// Group.In is the namespace. Equal pointers save the comparison of its name. Different pointers prove nothing,
	// because Overlay.NamespaceOf can return several entries for one name.
	if a.Group.In != b.Group.In && a.Group.In.Name != b.Group.In.Name {
		return cmp.Compare(a.Group.In.Name, b.Group.In.Name)
	}
	return cmp.Compare(a.Name, b.Name)
}

// MatchedBy reports whether the term matches this Pod.
func (p *Placed) MatchedBy(t *podinfo.Term) bool {
	return t.Reaches(&p.Group.In.Namespace) && t.Selector.Matches(&p.Group.Labels)
}

// MatchedByAll reports whether all the terms match this Pod.
func (p *Placed) MatchedByAll(terms []*podinfo.Term) bool {
	return !slices.ContainsFunc(terms, func(t *podinfo.Term) bool { return !p.MatchedBy(t) })
}

// Refusing returns p's required anti-affinity terms that match a Pod with the given namespace and
// labels.
func (p *Placed) Refusing(in *namespace, of labels.Labels) []*podinfo.Term {
	if p.Extra == nil {
		return nil
	}

	var terms []*podinfo.Term
	for _, t := range p.Extra.Terms {
		if t.Refuses() && t.Matches(&in.Namespace, of) {
			terms = append(terms, t.Term)
		}
	}
	return terms
}

// SetPod adds or updates a Pod. An unscheduled or finished Pod is removed instead.
func (s *Snapshot) SetPod(object *v1.Pod) {
	key := types.NamespacedName{Namespace: object.Namespace, Name: object.Name}
	s.RemovePod(key)
	if object.Spec.NodeName == "" || object.Status.Phase == v1.PodSucceeded || object.Status.Phase == v1.PodFailed {
		return
	}

	requests, nonZero := podinfo.InUseOf(object) // the requests for filtering, and those for scoring
	p := &Placed{
		Name: object.Name, uid: object.UID, Extra: s.newPodExtra(object), terminating: object.DeletionTimestamp != nil,
		Usage: Load{Count: 1, Resources: resourcesOf(requests), NonZero: nonZero},
	}
	if object.Spec.Priority != nil {
		p.priority = *object.Spec.Priority
	}

	s.pods[key] = p
	s.priorities[p.priority]++
	if _, isTruncated := object.Labels[podinfo.PartlyRead]; isTruncated { // the caller sets this label on a truncated spec
		s.partlyRead = append(s.partlyRead, p)
	}
	s.addToIndexes(p, key.Namespace, object.Labels, object.Spec.NodeName)
	s.daemons.add(p)
}

// RemovePod removes a Pod.
func (s *Snapshot) RemovePod(key types.NamespacedName) {
	s.generation++ // even if the Pod is absent, because SetPod relies on this
	p, ok := s.pods[key]
	if !ok {
		return
	}

	delete(s.pods, key)
	s.priorities[p.priority]--
	if s.priorities[p.priority] == 0 {
		delete(s.priorities, p.priority)
	}
	s.partlyRead = slices.DeleteFunc(s.partlyRead, func(other *Placed) bool { return other == p })
	s.daemons.remove(p)
	s.removeFromIndexes(p)
}

// SetMachine adds or updates a Kairon Machine, given as JSON. A Machine without a node is removed
// instead.
func (s *Snapshot) SetMachine(object []byte) error {
	m, err := podinfo.ReadMachine(object)
	if err != nil {
		return err
	}
	key := types.NamespacedName{Namespace: m.Metadata.Namespace, Name: m.Metadata.Name}
	s.RemoveMachine(key)
	if m.Spec.NodeName == "" {
		return nil
	}

	p := &Placed{
		Name: key.Name, uid: m.Metadata.UID, Kind: podinfo.Machine, stopped: m.Stopped(),
		Usage: Load{Count: 1, Resources: resourcesOf(m.Requests()), Pinned: m.Pinned()},
	}
	if p.stopped {
		p.Usage.Resources = Resources{}
	}

	s.machines[key] = p
	s.addToIndexes(p, key.Namespace, m.Metadata.Labels, m.Spec.NodeName)
	return nil
}

// RemoveMachine removes a Machine.
func (s *Snapshot) RemoveMachine(key types.NamespacedName) {
	s.generation++ // even if the Machine is absent, because SetMachine relies on this
	if p, ok := s.machines[key]; ok {
		delete(s.machines, key)
		s.removeFromIndexes(p)
	}
}

// addToIndexes adds p to its node, its label group and the term index.
func (s *Snapshot) addToIndexes(p *Placed, inNamespace string, labels map[string]string, nodeName string) {
	p.Node = s.ensureNode(nodeName)
	p.Node.add(p)
	p.Node.assigned = append(p.Node.assigned, p)

	p.Group = s.ensureGroup(inNamespace, labels)
	p.groupIndex = int32(len(p.Group.members)) //nolint:gosec // no cluster has so many Pods
	p.Group.members = append(p.Group.members, p)

	if p.Extra != nil {
		for _, t := range p.Extra.Terms {
			t.addHolder(p)
		}
	}
}

// removeFromIndexes undoes addToIndexes.
func (s *Snapshot) removeFromIndexes(p *Placed) {
	p.Node.remove(p)
	p.Node.assigned = deletePod(p.Node.assigned, p)
	s.releaseNodeIfUnused(p.Node)
	if p.Extra != nil {
		for _, t := range p.Extra.Terms {
			s.releaseTerm(t, p)
		}
	}

	// Move the group's last member into the position of p.
	group := p.Group
	last := len(group.members) - 1
	moved := group.members[last]
	group.members[p.groupIndex] = moved
	moved.groupIndex = p.groupIndex
	group.members[last] = nil
	group.members = group.members[:last]

	if len(group.members) == 0 {
		delete(group.In.groups, group.Labels)
		delete(group.In.tagged, group)
		s.deleteNamespaceIfUnused(group.In)
	}
}

// deletePod removes p from list if it is present.
func deletePod(list []*Placed, p *Placed) []*Placed {
	if i := slices.Index(list, p); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}

// daemonIndex maps a DaemonSet and node to the DaemonSet's Pods there. A surge rollout can have
// two. Pods are sorted by name, with terminating ones last.
type daemonIndex map[podinfo.Daemon][]*Placed

// podToReplace returns the Pod that the DaemonSet's next Pod on that node would replace, or nil.
func (d daemonIndex) podToReplace(place podinfo.Daemon) *Placed {
	if pods := d[place]; len(pods) > 0 {
		return pods[0]
	}
	return nil
}

func (p *Placed) isOfDaemonSet() bool { return p.Extra != nil && p.Extra.daemon != (podinfo.Daemon{}) }

func (d daemonIndex) add(p *Placed) {
	if !p.isOfDaemonSet() {
		return
	}
	at, _ := slices.BinarySearchFunc(d[p.Extra.daemon], p, terminatingLast)
	d[p.Extra.daemon] = slices.Insert(d[p.Extra.daemon], at, p)
}

func (d daemonIndex) remove(p *Placed) {
	if p.Extra == nil {
		return
	}
	if left := deletePod(d[p.Extra.daemon], p); len(left) > 0 {
		d[p.Extra.daemon] = left
	} else {
		delete(d, p.Extra.daemon)
	}
}

func terminatingLast(a, b *Placed) int {
	switch {
	case a.terminating == b.terminating:
		return ByName(a, b)
	case a.terminating:
		return 1
	}
	return -1
}
