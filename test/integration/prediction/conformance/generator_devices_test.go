package conformance_test

import (
	"strconv"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// The device driver and its classes. The last class does not exist.
const (
	gpus      = "gpu.x"
	anyGPU    = "any"
	largeGPU  = "large"
	absentGPU = "none"
)

const (
	modelled = `device.attributes["gpu.x"].model == "a"`
	large    = `device.capacity["gpu.x"].memory.compareTo(quantity("20Gi")) >= 0`
	broken   = `device.attributes["gpu.x"].colour == "red"` // fails to evaluate, because no device has this attribute
)

// devices generates devices and Pods that claim them. It omits binding conditions, because
// kube-scheduler waits for those in real time.
func (d *generator) devices(c *scene) {
	c.devices = true
	for _, class := range []*resourcev1.DeviceClass{deviceClass(anyGPU, "true"), deviceClass(largeGPU, large)} {
		if !d.oneIn(12) {
			c.storage = append(c.storage, class)
		}
	}
	for _, n := range c.nodes {
		if !d.oneIn(4) {
			d.pool(c, n.Name, func(s *resourcev1.ResourceSliceSpec) { s.NodeName = &n.Name })
		}
	}
	if d.oneIn(2) {
		d.pool(c, "shared", func(s *resourcev1.ResourceSliceSpec) { d.setPoolNodes(s) })
	}
	for i := range d.IntN(3) {
		rule := &resourcev1.DeviceTaintRule{ObjectMeta: metav1.ObjectMeta{Name: "rule" + strconv.Itoa(i)}, Spec: resourcev1.DeviceTaintRuleSpec{Taint: d.deviceTaint()}}
		rule.Spec.DeviceSelector = pick(d, nil, &resourcev1.DeviceTaintSelector{Pool: new("node0")}, &resourcev1.DeviceTaintSelector{Device: new("d1")},
			&resourcev1.DeviceTaintSelector{Driver: new("nic.x")})
		c.storage = append(c.storage, rule)
	}
	free := devicesOf(c)
	for i := range 6 {
		if !d.oneIn(10) {
			claim := &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "n1", Name: "c" + strconv.Itoa(i), UID: types.UID("c" + strconv.Itoa(i))}}
			claim.Spec.Devices = d.deviceClaim()
			if len(free) > 0 && d.oneIn(3) {
				claim.Status = d.allocatedStatus(free[0])
				free = free[1:]
			}
			c.storage = append(c.storage, claim)
		}
	}
	for _, p := range append(c.then, c.pod) {
		p.Namespace = "n1"
		for i := range d.IntN(3) {
			p.Spec.ResourceClaims = append(p.Spec.ResourceClaims, v1.PodResourceClaim{Name: strconv.Itoa(i), ResourceClaimName: new("c" + strconv.Itoa(3*i+d.IntN(3)))})
		}
	}
}

func deviceClass(name, selector string) *resourcev1.DeviceClass {
	return &resourcev1.DeviceClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: resourcev1.DeviceClassSpec{
		Selectors: []resourcev1.DeviceSelector{{CEL: &resourcev1.CELDeviceSelector{Expression: selector}}}}}
}

// pool generates a pool of up to four devices. Some are partitions that share counters.
func (d *generator) pool(c *scene, name string, where func(*resourcev1.ResourceSliceSpec)) {
	slice := func(part string, count int64) *resourcev1.ResourceSlice {
		s := &resourcev1.ResourceSlice{ObjectMeta: metav1.ObjectMeta{Name: name + part}, Spec: resourcev1.ResourceSliceSpec{
			Driver: gpus, Pool: resourcev1.ResourcePool{Name: name, Generation: 1, ResourceSliceCount: count}}}
		where(&s.Spec)
		c.storage = append(c.storage, s)
		return s
	}
	parts, count := d.oneIn(4), int64(1)
	if d.oneIn(12) {
		count++ // the driver has not published the last slice yet
	}
	if parts {
		count++
		slice("-counters", count).Spec.SharedCounters = []resourcev1.CounterSet{{Name: "card", Counters: map[string]resourcev1.Counter{"memory": {Value: resource.MustParse("40Gi")}}}}
	}
	s := slice("-devices", count)
	for i := range d.IntN(5) {
		one := d.device("d" + strconv.Itoa(i))
		if parts {
			one.ConsumesCounters = []resourcev1.DeviceCounterConsumption{{CounterSet: "card", Counters: map[string]resourcev1.Counter{"memory": {Value: one.Capacity["memory"].Value}}}}
		}
		if s.Spec.PerDeviceNodeSelection != nil {
			one.AllNodes = new(true)
		}
		s.Spec.Devices = append(s.Spec.Devices, one)
	}
}

// setPoolNodes chooses the nodes that can access a pool that is not local to one node.
func (d *generator) setPoolNodes(s *resourcev1.ResourceSliceSpec) {
	switch d.IntN(3) {
	case 0:
		s.AllNodes = new(true)
	case 1:
		s.PerDeviceNodeSelection = new(true)
	default:
		s.NodeSelector = inZone("x", "y")
	}
}

func inZone(zones ...string) *v1.NodeSelector {
	return &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{MatchExpressions: []v1.NodeSelectorRequirement{
		{Key: v1.LabelTopologyZone, Operator: v1.NodeSelectorOpIn, Values: zones}}}}}
}

func (d *generator) device(name string) resourcev1.Device {
	one := resourcev1.Device{Name: name,
		Attributes: map[resourcev1.QualifiedName]resourcev1.DeviceAttribute{"model": {StringValue: new(pick(d, "a", "a", "b"))}},
		Capacity:   map[resourcev1.QualifiedName]resourcev1.DeviceCapacity{"memory": {Value: resource.MustParse(pick(d, "10Gi", "20Gi", "40Gi"))}}}
	if d.oneIn(6) {
		one.Taints = []resourcev1.DeviceTaint{d.deviceTaint()}
	}
	if d.oneIn(2) {
		one.AllowMultipleAllocations = new(true)
	}
	return one
}

func (d *generator) deviceTaint() resourcev1.DeviceTaint {
	return resourcev1.DeviceTaint{Key: "sick", Effect: pick(d, resourcev1.DeviceTaintEffectNoSchedule, resourcev1.DeviceTaintEffectNoExecute, resourcev1.DeviceTaintEffectNone)}
}

// deviceClaim generates the requests of a claim.
func (d *generator) deviceClaim() resourcev1.DeviceClaim {
	var claim resourcev1.DeviceClaim
	for i := range 1 + d.IntN(2) {
		one := resourcev1.DeviceRequest{Name: "r" + strconv.Itoa(i)}
		if exact := d.exactly(); d.oneIn(5) {
			for _, choice := range []*resourcev1.ExactDeviceRequest{exact, d.exactly()} {
				one.FirstAvailable = append(one.FirstAvailable, resourcev1.DeviceSubRequest{Name: "s" + strconv.Itoa(len(one.FirstAvailable)), DeviceClassName: choice.DeviceClassName,
					Selectors: choice.Selectors, AllocationMode: choice.AllocationMode, Count: choice.Count, Tolerations: choice.Tolerations, Capacity: choice.Capacity})
			}
		} else {
			one.Exactly = exact
		}
		claim.Requests = append(claim.Requests, one)
	}
	if d.oneIn(4) {
		claim.Constraints = []resourcev1.DeviceConstraint{{MatchAttribute: new(resourcev1.FullyQualifiedName("gpu.x/model"))}}
	}
	return claim
}

func (d *generator) exactly() *resourcev1.ExactDeviceRequest {
	r := &resourcev1.ExactDeviceRequest{DeviceClassName: pick(d, anyGPU, anyGPU, anyGPU, largeGPU), AllocationMode: resourcev1.DeviceAllocationModeExactCount, Count: pick[int64](d, 1, 1, 1, 2)}
	if d.oneIn(25) {
		r.DeviceClassName = absentGPU
	}
	if d.oneIn(10) {
		r.AllocationMode, r.Count = resourcev1.DeviceAllocationModeAll, 0
	}
	if d.oneIn(4) {
		r.Selectors = []resourcev1.DeviceSelector{{CEL: &resourcev1.CELDeviceSelector{Expression: pick(d, modelled, modelled, modelled, large, broken)}}}
	}
	if d.oneIn(4) {
		r.Tolerations = []resourcev1.DeviceToleration{{Key: "sick", Operator: resourcev1.DeviceTolerationOpExists}}
	}
	if d.oneIn(12) {
		r.AdminAccess = new(true)
	}
	if d.oneIn(3) {
		r.Capacity = &resourcev1.CapacityRequirements{Requests: map[resourcev1.QualifiedName]resource.Quantity{"memory": resource.MustParse(pick(d, "5Gi", "15Gi"))}}
	}
	return r
}

// allocatedStatus returns the status of a claim with one allocated device.
func (d *generator) allocatedStatus(device resourcev1.DeviceRequestAllocationResult) resourcev1.ResourceClaimStatus {
	if d.oneIn(10) {
		device.AdminAccess = new(true)
	}
	status := resourcev1.ResourceClaimStatus{Allocation: &resourcev1.AllocationResult{NodeSelector: pick(d, nil, inZone("x"), inZone("y", "z")),
		Devices: resourcev1.DeviceAllocationResult{Results: []resourcev1.DeviceRequestAllocationResult{device}}}}
	for i := range d.IntN(3) {
		status.ReservedFor = append(status.ReservedFor, resourcev1.ResourceClaimConsumerReference{Resource: "pods", Name: "user" + strconv.Itoa(i), UID: types.UID("user" + strconv.Itoa(i))})
	}
	return status
}

// devicesOf returns the published devices without duplicates.
func devicesOf(c *scene) []resourcev1.DeviceRequestAllocationResult {
	var all []resourcev1.DeviceRequestAllocationResult
	for _, object := range c.storage {
		if s, ok := object.(*resourcev1.ResourceSlice); ok {
			for i := range s.Spec.Devices {
				if one := &s.Spec.Devices[i]; one.AllowMultipleAllocations == nil {
					all = append(all, resourcev1.DeviceRequestAllocationResult{Request: "r0", Driver: gpus, Pool: s.Spec.Pool.Name, Device: one.Name})
				}
			}
		}
	}
	return all
}
