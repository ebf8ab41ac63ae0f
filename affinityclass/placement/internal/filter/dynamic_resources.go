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
type dynamicResources struct {
	*cluster.Cycle
	view    *cluster.StorageView // the view that the fields below were computed from
	reason  *Reason              // if set, applies to every node
	bound   []*accessRule
	waiting []*resourcev1.ResourceClaim
	last    string // name of the last claim in waiting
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
	c.NodeSteps += 20 * len(f.waiting)
	return true
}

// loadClaims classifies the Pod's claims. It runs again whenever the storage view changes.
func (f *dynamicResources) loadClaims() {
	*f = dynamicResources{Cycle: f.Cycle, view: f.Storage}
	f.DeviceClaims = nil
	for _, of := range f.Pod.Claims {
		if problem := f.classifyClaim(of); problem != "" {
			f.reason = &Reason{Rule: "claim " + of.String() + " " + problem}
			return
		}
	}
	if len(f.waiting) == 0 {
		return
	}
	known := true
	for _, kind := range []cluster.ObjectKind{cluster.ResourceClaims, cluster.DeviceClasses, cluster.ResourceSlices, cluster.DeviceTaintRules} {
		known = !f.Unread(kind) && known
	}
	if known {
		f.allocate = f.Storage.Allocator(f.Idle)
	}
}

// classifyClaim records a claim as allocated or waiting. If the claim rules out every node, it
// returns the problem.
func (f *dynamicResources) classifyClaim(of podinfo.DeviceClaim) string {
	claim, kind := f.Storage.DeviceClaim(of.NamespacedName), cluster.ResourceClaims
	if claim == nil && of.Template != "" {
		claim, kind = f.Storage.Templated(of.NamespacedName, of.Template), cluster.ResourceClaimTemplates
	}
	switch {
	case claim == nil && f.Unread(kind):
		return ""
	case claim == nil && of.Template != "":
		return "needs ResourceClaimTemplate " + of.Template + ", which does not exist"
	case claim == nil:
		return "does not exist"
	case claim.DeletionTimestamp != nil:
		return "is being deleted"
	}
	f.DeviceClaims = append(f.DeviceClaims, claim)
	devices := claim.Status.Allocation
	if devices == nil {
		f.waiting, f.last = append(f.waiting, claim), of.String()
		return ""
	}
	if slices.ContainsFunc(devices.Devices.Results, func(d resourcev1.DeviceRequestAllocationResult) bool { return len(d.BindingConditions) > 0 }) {
		f.Unsure(podinfo.Allocation) // the driver has not prepared the devices yet
	}
	f.bound = append(f.bound, newAccessRule("claim "+of.String()+" has devices that are", devices.NodeSelector))
	return ""
}

func (f *dynamicResources) Filter(n *cluster.NodeInfo) *Reason {
	if f.view != f.Storage {
		f.loadClaims()
	}
	if f.reason != nil {
		return f.reason
	}
	if reason := checkAccess(f.bound, n.Node); reason != nil || f.allocate == nil {
		return reason
	}
	found, err := f.allocate(n.Node, f.waiting)
	if err != nil {
		return &Reason{Rule: "claim " + f.last + " cannot be allocated: " + strings.TrimPrefix(err.Error(), "claim "+f.last+", ")}
	}
	if len(found) < len(f.waiting) {
		return &Reason{Rule: "claim " + f.last + " needs more devices than are free"}
	}
	all := make([]*resourcev1.AllocationResult, len(f.DeviceClaims)) // the allocations if the Pod runs on this node
	for i, claim := range f.DeviceClaims {
		if all[i] = claim.Status.Allocation; all[i] == nil {
			all[i], found = &found[0], found[1:]
		}
	}
	f.Allocations[n] = all
	return nil
}
