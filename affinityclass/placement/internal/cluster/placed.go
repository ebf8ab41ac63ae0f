package cluster

import (
	"cmp"
	"slices"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Placed is a Pod or a Machine that has a node. What most do not have is behind
// one pointer.
type Placed struct {
	Name  string
	uid   types.UID
	Group *labelGroup
	Node  *NodeInfo
	Usage Load
	Extra *extra
	Kind  podinfo.Kind
	// terminating Pods count for resources and ports, not for spread.
	terminating bool
	at          int32 // in the members of its group: BenchmarkSetPod
}

// extra is what few placed Pods have.
type extra struct {
	ports  []podinfo.HostPort
	Terms  []*sharedTerm
	daemon podinfo.Daemon
	// Volumes are those that may be in the way of another Pod's.
	Volumes []podinfo.Volume
}

// extraOf is that of a Pod; nil when it has none. A term that cannot be read bears on nobody.
func (s *Snapshot) extraOf(object *v1.Pod) *extra {
	e := extra{ports: podinfo.HostPorts(object), Volumes: podinfo.Volumes(object)}
	terms, _ := podinfo.PodTerms(object.Spec.Affinity, object.Namespace)
	for _, t := range terms {
		e.Terms = append(e.Terms, s.sharedTerm(t))
	}
	var made bool
	if e.daemon, made = podinfo.DaemonOf(object); !made && len(e.ports)+len(e.Volumes)+len(e.Terms) == 0 {
		return nil
	}
	return new(e)
}

// Key is its namespace and name.
func (p *Placed) Key() types.NamespacedName {
	return types.NamespacedName{Namespace: p.Group.In.Name, Name: p.Name}
}

// ByName compares placed Pods by namespace and name, so that of several that block
// the same one is named.
func ByName(a, b *Placed) int {
	if a.Group.In != b.Group.In && a.Group.In.Name != b.Group.In.Name {
		return cmp.Compare(a.Group.In.Name, b.Group.In.Name)
	}
	return cmp.Compare(a.Name, b.Name)
}

// MatchedBy says whether a term of another Pod speaks of this one.
func (p *Placed) MatchedBy(t *podinfo.Term) bool {
	return t.Reaches(&p.Group.In.Namespace) && t.Selector.Matches(&p.Group.Labels)
}

// MatchedByAll says whether all of some terms do.
func (p *Placed) MatchedByAll(terms []*podinfo.Term) bool {
	return !slices.ContainsFunc(terms, func(t *podinfo.Term) bool { return !p.MatchedBy(t) })
}

// Refusing are its required anti-affinity terms that speak of a Pod with these labels.
func (p *Placed) Refusing(in *namespace, of labels.Labels) []*podinfo.Term {
	var terms []*podinfo.Term
	for _, t := range p.Extra.Terms {
		if t.Refuses() && t.Matches(&in.Namespace, of) {
			terms = append(terms, t.Term)
		}
	}
	return terms
}

// SetPod records a Pod, new or changed. A Pod that has no node or is finished is
// as good as removed.
func (s *Snapshot) SetPod(object *v1.Pod) {
	key := types.NamespacedName{Namespace: object.Namespace, Name: object.Name}
	s.RemovePod(key)
	if object.Spec.NodeName == "" || object.Status.Phase == v1.PodSucceeded || object.Status.Phase == v1.PodFailed {
		return
	}
	needs, counts := podinfo.InUseOf(object)
	p := &Placed{
		Name: object.Name, uid: object.UID, Extra: s.extraOf(object), terminating: object.DeletionTimestamp != nil,
		Usage: Load{Count: 1, Resources: resourcesOf(needs), NonZero: counts},
	}
	s.pods[key] = p
	if _, partly := object.Labels[podinfo.PartlyRead]; partly {
		s.partly = append(s.partly, p)
	}
	s.land(p, key.Namespace, object.Labels, object.Spec.NodeName)
	s.daemons.add(p)
}

// RemovePod forgets a Pod.
func (s *Snapshot) RemovePod(key types.NamespacedName) {
	s.generation++
	if p, ok := s.pods[key]; ok {
		delete(s.pods, key)
		s.partly = slices.DeleteFunc(s.partly, func(other *Placed) bool { return other == p })
		s.daemons.remove(p)
		s.leave(p)
	}
}

// SetMachine records a placed Kairon Machine, given as JSON; one without a node
// is as good as removed.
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
		Name: key.Name, uid: m.Metadata.UID, Kind: podinfo.Machine,
		Usage: Load{Count: 1, Resources: resourcesOf(m.Requests()), Pinned: m.Pinned()},
	}
	s.machines[key] = p
	s.land(p, key.Namespace, m.Metadata.Labels, m.Spec.NodeName)
	return nil
}

// RemoveMachine forgets a Machine.
func (s *Snapshot) RemoveMachine(key types.NamespacedName) {
	s.generation++
	if p, ok := s.machines[key]; ok {
		delete(s.machines, key)
		s.leave(p)
	}
}

// land counts a placed Pod on its node, and among those of its namespace and labels.
func (s *Snapshot) land(p *Placed, inNamespace string, labels map[string]string, nodeName string) {
	p.Node = s.node(nodeName)
	p.Node.add(p)
	p.Group = s.group(inNamespace, labels)
	p.at = int32(len(p.Group.members)) //nolint:gosec // no cluster has so many Pods
	p.Group.members = append(p.Group.members, p)
	if p.Extra != nil {
		for _, t := range p.Extra.Terms {
			t.hold(p)
		}
	}
}

// leave takes a placed Pod out of everything it is counted in.
func (s *Snapshot) leave(p *Placed) {
	p.Node.remove(p)
	s.release(p.Node)
	if p.Extra != nil {
		for _, t := range p.Extra.Terms {
			s.dropTerm(t, p)
		}
	}
	last := len(p.Group.members) - 1
	p.Group.members[p.at] = p.Group.members[last]
	p.Group.members[p.at].at = p.at
	p.Group.members[last] = nil
	if p.Group.members = p.Group.members[:last]; last == 0 {
		s.dropGroup(p.Group)
	}
}

// without takes a Pod out of a list, if it is there.
func without(list []*Placed, p *Placed) []*Placed {
	if i := slices.Index(list, p); i >= 0 {
		return slices.Delete(list, i, i+1)
	}
	return list
}
