package placement

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/filter"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file indexes the requests that many calls of Possible and Assured have in common. A maintenance plan has thousands
// of them for each Pod, and nearly all affect that Pod only through the resources that they take.

// Expect makes the requests of a set count among the others in each later call of Possible and Assured, except for the
// request that the call is about. That gives the same results as passing them to each call, but the time of a call does
// not grow with their number. The set may change between the calls, which must not run concurrently.
func (d *Overlay) Expect(set *ExpectedRequests) { d.expected = set }

// ExpectedRequests is a set of requests for Overlay.Expect. It is valid until its snapshot changes.
type ExpectedRequests struct {
	overlay *cluster.Overlay
	// placedOf and the indexes keep a request that was removed, but members does not.
	placedOf       map[*Request]*cluster.Placed
	members        map[*cluster.Placed]*Request
	pods, machines demand

	// The indexes have the requests by the ways in which they can conflict with another one, or help it.
	partners                            cluster.TermPartners
	byClaim                             map[types.NamespacedName][]*cluster.Placed
	withVolumes, withPorts, withDevices []*cluster.Placed
}

// NewExpectedRequests returns an empty set for the overlays of a snapshot.
func NewExpectedRequests(s *Snapshot) *ExpectedRequests {
	return &ExpectedRequests{
		overlay:  s.NewOverlay(cluster.NoStepLimit),
		placedOf: map[*Request]*cluster.Placed{},
		members:  map[*cluster.Placed]*Request{},
		byClaim:  map[types.NamespacedName][]*cluster.Placed{},
	}
}

// Add adds those of the requests that the set lacks.
func (e *ExpectedRequests) Add(requests ...*Request) {
	for _, r := range requests {
		if e.placedOf[r] == nil {
			e.index(r)
		}
		if !e.has(r) {
			e.members[e.placedOf[r]] = r
			e.demandOf(r.Kind).add(r, 1)
		}
	}
}

// Remove removes those of the requests that the set has.
func (e *ExpectedRequests) Remove(requests ...*Request) {
	for _, r := range requests {
		if e.has(r) {
			delete(e.members, e.placedOf[r])
			e.demandOf(r.Kind).add(r, -1)
		}
	}
}

func (e *ExpectedRequests) has(r *Request) bool { return e.members[e.placedOf[r]] != nil }

func (e *ExpectedRequests) demandOf(kind podinfo.Kind) *demand {
	if kind == podinfo.Machine {
		return &e.machines
	}
	return &e.pods
}

func (e *ExpectedRequests) index(r *Request) {
	p := e.overlay.Assumed(r)
	e.placedOf[r] = p

	e.partners.Add(p)
	for _, claim := range claimsOf(r) {
		e.byClaim[claim] = append(e.byClaim[claim], p)
	}
	if len(r.Volumes) > 0 {
		e.withVolumes = append(e.withVolumes, p)
	}
	if len(r.Ports) > 0 {
		e.withPorts = append(e.withPorts, p)
	}
	if len(r.Claims) > 0 {
		e.withDevices = append(e.withDevices, p)
	}
}

// demandBeside returns the demand of the expected requests that the scheduler of r sees, without that of r itself.
func (e *ExpectedRequests) demandBeside(r *Request) (sum demand) {
	sum.merge(&e.pods)
	if r.Kind == podinfo.Machine {
		sum.merge(&e.machines)
	}
	if e.has(r) {
		sum.add(r, -1)
	}
	return sum
}

// relatedTo returns, in no order, the other expected requests that a term, a constraint, a host port, a volume or a device
// may connect with the request of a cycle.
func (e *ExpectedRequests) relatedTo(c *cluster.Cycle) (related []rival) {
	r := c.Pod
	seen := map[*cluster.Placed]bool{}
	add := func(pods ...*cluster.Placed) {
		for _, p := range pods {
			if other := e.members[p]; other != nil && other != r && !seen[p] {
				seen[p] = true
				related = append(related, rival{other, p})
			}
		}
	}

	if r.Binary.Requires() { // tags have no index
		add(slices.Collect(maps.Keys(e.members))...)
	}
	e.partners.EachCandidate(c, func(p *cluster.Placed) { add(p) })
	for _, claim := range claimsOf(r) {
		add(e.byClaim[claim]...)
	}
	if !filter.HasOnlyBoundClaims(c) {
		add(e.withVolumes...)
	}
	if len(r.Ports) > 0 {
		add(e.withPorts...)
	}
	if len(r.Claims) > 0 {
		add(e.withDevices...)
	}
	return related
}

// claimsOf returns the PersistentVolumeClaims that a request mounts.
func claimsOf(r *Request) (claims []types.NamespacedName) {
	for i := range r.Volumes {
		if v := &r.Volumes[i]; v.Disk == nil {
			claims = append(claims, types.NamespacedName{Namespace: r.Object.Namespace, Name: v.Claim(r.Object.Name)})
		}
	}
	return claims
}
