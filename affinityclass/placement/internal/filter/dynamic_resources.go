package filter

import (
	"slices"
	"strings"

	resourcev1 "k8s.io/api/resource/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// dynamicResources implements kube-scheduler's DynamicResources filter. The node must have access
// to the devices of allocated claims, and free devices for unallocated claims.
//
// PreFilter sorts the claims into those two groups, and Filter runs the allocator on one node. If the snapshot
// lacks a kind that the allocator needs, the unallocated claims pass, and the result is marked as incomplete.
//
// Source: DynamicResources.PreFilter and Filter of its plugin dynamicresources, v1.37.2.
type dynamicResources struct {
	*cluster.Cycle
	view        *cluster.StorageView        // the view that the fields below were computed from
	reason      *Reason                     // if set, applies to every node
	bound       []*accessRule               // the nodes that can access each allocated claim
	waiting     []*resourcev1.ResourceClaim // the unallocated claims
	lastWaiting string                      // name of the last of those, which reasons mention
	// allocate finds devices for waiting. It is nil if there are no such claims or a required kind
	// was not loaded.
	allocate cluster.Allocate
}

func (f *dynamicResources) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	if len(c.Pod.Claims) == 0 {
		return false
	}
	f.Cycle = c
	f.loadClaims()
	c.NodeSteps += 20 * len(f.waiting) // the allocator's cost for one node, which counts against the work limit
	return true
}

// loadClaims classifies the Pod's claims. It runs again whenever the storage view changes.
func (f *dynamicResources) loadClaims() {
	*f = dynamicResources{Cycle: f.Cycle, view: f.Storage}
	f.DeviceClaims = nil // a field of the Cycle, which the line above keeps

	for _, ref := range f.Pod.Claims {
		if problem := f.classifyClaim(ref); problem != "" {
			f.reason = &Reason{Rule: "claim " + ref.String() + " " + problem}
			return
		}
	}
	if len(f.waiting) == 0 {
		return
	}

	// Check every kind, because Unread also records the missing ones for the preview.
	allRead := true
	for _, kind := range []cluster.ObjectKind{cluster.ResourceClaims, cluster.DeviceClasses, cluster.ResourceSlices, cluster.DeviceTaintRules} {
		if f.Unread(kind) {
			allRead = false
		}
	}
	if allRead {
		f.allocate = f.Storage.Allocator(f.Idle) // an Idle cycle treats all devices as free
	}
}

// classifyClaim records a claim as allocated or waiting. If the claim rules out every node, it
// returns the problem.
func (f *dynamicResources) classifyClaim(ref podinfo.DeviceClaim) string {
	kind := cluster.ResourceClaims
	claim := f.Storage.DeviceClaim(ref.NamespacedName)
	if claim == nil && ref.Template != "" {
		kind = cluster.ResourceClaimTemplates
		claim = f.Storage.Templated(ref.NamespacedName, ref.Template)
	}

	switch {
	case claim == nil && f.Unread(kind):
		return "" // the kind was not loaded, so the claim may exist; Unread marks the result as incomplete
	case claim == nil && ref.Template != "":
		return "needs ResourceClaimTemplate " + ref.Template + ", which does not exist"
	case claim == nil:
		return "does not exist"
	case claim.DeletionTimestamp != nil:
		return "is being deleted"
	}
	f.DeviceClaims = append(f.DeviceClaims, claim)

	allocation := claim.Status.Allocation
	if allocation == nil {
		f.waiting = append(f.waiting, claim)
		f.lastWaiting = ref.String()
		return ""
	}

	hasBindingConditions := func(d resourcev1.DeviceRequestAllocationResult) bool { return len(d.BindingConditions) > 0 }
	if slices.ContainsFunc(allocation.Devices.Results, hasBindingConditions) {
		// The driver has not prepared the devices yet, so mark the result as uncertain.
		f.Unsure(podinfo.Allocation)
	}
	f.bound = append(f.bound, newAccessRule("claim "+ref.String()+" has devices that are", allocation.NodeSelector))
	return ""
}

func (f *dynamicResources) Filter(n *cluster.NodeInfo) *Reason {
	// A simulation may have allocated devices since PreFilter. Every such change replaces f.Storage.
	if f.view != f.Storage {
		f.loadClaims()
	}
	if f.reason != nil {
		return f.reason
	}
	if reason := checkAccess(f.bound, n.Node); reason != nil {
		return reason
	}
	if f.allocate == nil {
		return nil
	}

	results, err := f.allocate(n.Node, f.waiting)
	if err != nil {
		return &Reason{Rule: "claim " + f.lastWaiting + " cannot be allocated: " + strings.TrimPrefix(err.Error(), "claim "+f.lastWaiting+", ")}
	}
	if len(results) < len(f.waiting) {
		return &Reason{Rule: "claim " + f.lastWaiting + " needs more devices than are free"}
	}

	// For the score plugin, record the allocation that each claim has if the Pod runs on this node.
	// results has one entry for each unallocated claim, in the order of DeviceClaims.
	allocations := make([]*resourcev1.AllocationResult, len(f.DeviceClaims))
	for i, claim := range f.DeviceClaims {
		allocations[i] = claim.Status.Allocation
		if allocations[i] == nil {
			allocations[i] = &results[0]
			results = results[1:]
		}
	}
	f.Allocations[n] = allocations
	return nil
}
