// Package cluster is what a placement reads: the nodes with what runs on them, and what
// there is of volumes and devices, kept by events in a Snapshot; an Overlay of it with some
// Pods and nodes set or gone, at a cost of what changed; and a Cycle, one Pod asked of one
// overlay. It decides nothing, and is pure.
package cluster

import (
	"iter"
	"sync"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Snapshot is what bears on a placement. It has one writer: the methods that
// change it must not run while another of its methods does. Reading is safe from
// many goroutines, so a sync.RWMutex around it is enough.
//
// It copies what it needs; objects given to it may change afterwards.
type Snapshot struct {
	generation uint64

	*nodes

	namespaces map[string]*namespace
	pods       map[types.NamespacedName]*Placed
	partly     []*Placed // of them, those that take more than is known
	machines   map[types.NamespacedName]*Placed
	daemons    daemons
	terms      map[string]*sharedTerm // of placed Pods, by what they mean
	wideTerms  map[*sharedTerm]struct{}

	images  map[string]*image // by name
	storage *store
}

// NewSnapshot returns a snapshot that is empty.
func NewSnapshot() *Snapshot {
	return &Snapshot{
		nodes:      &nodes{slots: map[string]int32{}, topologies: &sync.Map{}},
		namespaces: map[string]*namespace{},
		pods:       map[types.NamespacedName]*Placed{},
		machines:   map[types.NamespacedName]*Placed{},
		daemons:    daemons{},
		terms:      map[string]*sharedTerm{},
		wideTerms:  map[*sharedTerm]struct{}{},
		images:     map[string]*image{},
		storage:    newStore(),
	}
}

// Strip forgets all but the nodes and the Pods.
func (s *Snapshot) Strip() {
	s.storage = newStore()
	for key := range s.machines {
		s.RemoveMachine(key)
	}
	for name := range s.namespaces {
		s.RemoveNamespace(name)
	}
}

// Generation counts the changes so far of nodes and of what is placed.
func (s *Snapshot) Generation() uint64 { return s.generation }

// Pods is how many Pods are placed, Machines not counted.
func (s *Snapshot) Pods() int { return len(s.pods) }

// Resident is a placed Pod, with what it takes of its node: cpu in thousandths, memory in bytes.
type Resident struct {
	Pod         types.NamespacedName
	Node        string
	CPU, Memory int64
}

// Residents are the Pods on some nodes, in no order.
func (s *Snapshot) Residents(nodes []string) iter.Seq[Resident] {
	asked := map[*NodeInfo]bool{}
	for _, name := range nodes {
		asked[s.NodeOf(name)] = true
	}
	cpu, memory := podinfo.ResourceOf(string(v1.ResourceCPU)), podinfo.ResourceOf(string(v1.ResourceMemory))
	return func(yield func(Resident) bool) {
		for key, p := range s.pods {
			if len(asked) == 0 || asked[p.Node] && !yield(Resident{key, p.Node.Name, p.Usage.Of(cpu), p.Usage.Of(memory)}) {
				return
			}
		}
	}
}

// Nodes is how many nodes there are.
func (s *Snapshot) Nodes() int { return len(s.Order) }

// NodeNames lists the nodes, sorted.
func (s *Snapshot) NodeNames() []string {
	names := make([]string, len(s.Order))
	for i, n := range s.Order {
		names[i] = n.Name
	}
	return names
}
