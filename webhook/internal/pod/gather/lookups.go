package gather

import (
	"errors"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// ErrNoNodes is the error of a node lookup if the input has no Nodes at all.
var ErrNoNodes = errors.New("no Nodes were read")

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

// volumeLookup returns Lookups.Volumes. The cached and the live description of a request share it.
func (r *Reads) volumeLookup(req *Request) func() ([]volume.Location, error) {
	if len(req.Pod.Spec.Claims) == 0 {
		return nil
	}
	if r.volumesOf != req {
		r.volumesOf = req
		r.volumes = sync.OnceValues(func() ([]volume.Location, error) { return r.locateVolumes(req) })
	}
	return r.volumes
}

// locateVolumes reads the location of each of a Pod's claims.
func (r *Reads) locateVolumes(req *Request) ([]volume.Location, error) {
	claims := req.Pod.Spec.Claims
	if len(claims) > decoded.MaxClaims {
		return []volume.Location{{Binding: volume.Independent}}, nil
	}

	locations := make([]volume.Location, len(claims))
	for i, mounted := range claims {
		name, template := mounted.Claim.Name, mounted.Template(req.Template)
		var err error
		switch {
		case name == "" && template == nil: // a disk without a claim, or volumes that were not decoded
			locations[i].Binding = volume.Independent
		case r.from.Storage != nil:
			locations[i], err = volume.Locate(r.ctx, r.from.Storage, r.namespace, name, template)
		}
		if err != nil {
			return nil, err
		}
	}
	return locations, nil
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
