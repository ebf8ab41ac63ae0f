package gather

import (
	"errors"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// ErrNoNodes is the error of a node lookup if the input has no Nodes at all.
var ErrNoNodes = errors.New("no Nodes were read")

var errClaimsUnknown = errors.New("the Pod's claims were not decoded")

// nodeSource says where a node lookup starts.
type nodeSource int

const (
	fromCache nodeSource = iota
	fromAPIServer
)

// nodeLookup returns Lookups.Node, which caches its last result.
func (r *Reads) nodeLookup(source nodeSource) func(string) (*corev1.Node, error) {
	var last struct {
		name string
		node *corev1.Node
		err  error
	}
	return func(name string) (*corev1.Node, error) {
		if name != last.name {
			last.name = name
			last.node, last.err = r.readNode(name, source)
		}
		return last.node, last.err
	}
}

// readNode returns a node, or nil if it does not exist. A node that is not cached may be new, so it is always read live.
func (r *Reads) readNode(name string, source nodeSource) (*corev1.Node, error) {
	// A live read replaces both results of the cache, including the error ErrNoNodes.
	node, err := r.from.cachedNode(name)
	needsLive := source == fromAPIServer || node == nil
	if needsLive && r.from.ReadNode != nil {
		node, err = r.from.ReadNode(r.ctx, r.namespace, name)
	}
	if err != nil {
		return nil, &policy.Unread{What: "the node to which it is pinned", Reason: err}
	}

	if recorder := RecorderOf(r.ctx); recorder != nil {
		recorder.Node(node)
	}
	return node, nil
}

// volumeLookup returns Lookups.Volumes. It is nil if the Pod has no claims, or if volumes cannot be read.
func (r *Reads) volumeLookup(pod *decoded.Pod) func() ([]*corev1.PersistentVolume, error) {
	claims := pod.Spec.Claims
	if len(claims) == 0 || r.from.BoundVolumes == nil {
		return nil
	}
	return sync.OnceValues(func() ([]*corev1.PersistentVolume, error) {
		var names []string
		for _, mounted := range claims {
			names = append(names, mounted.Claim.Name)
		}
		// An empty name stands for a volume that names no claim, or for volumes that were not decoded.
		if len(names) > decoded.MaxClaims || slices.Contains(names, "") {
			return nil, errClaimsUnknown
		}
		return r.from.BoundVolumes(r.ctx, r.namespace, names)
	})
}

// cachedNode returns a node from the cache, or nil if it is not there. The only error is ErrNoNodes.
func (g *Gatherer) cachedNode(name string) (*corev1.Node, error) {
	if g.Node != nil {
		return g.Node(name), nil
	}

	var known []*corev1.Node
	if g.Nodes != nil {
		known = g.Nodes()
	}
	if len(known) == 0 {
		return nil, ErrNoNodes
	}
	if i := slices.IndexFunc(known, func(node *corev1.Node) bool { return node.Name == name }); i >= 0 {
		return known[i], nil
	}
	return nil, nil
}

func (g *Gatherer) caches() Caches {
	return Caches{
		Nodes: g.Nodes,
		Node: func(name string) *corev1.Node {
			node, _ := g.cachedNode(name) // an empty cache counts as a miss
			return node
		},
		RuntimeClass: func(name string) *nodev1.RuntimeClass {
			class, _ := g.Admission.RuntimeClass(name)
			return class
		},
	}
}
