// Package checks finds the classes and namespaces whose settings block Pods, or do not have their intended effect. The
// server warns with the findings of the object that is written, "affinityctl status" prints those of the cluster, and
// "affinityctl impact" prints those that a change adds. No finding denies a request, and the package does no I/O.
//
// To add a check, write a function like checkTolerations or checkMode, and add a line to the list in this file.
package checks

// Caller is a program that runs checks, or a set of them.
type Caller uint8

// The callers.
const (
	Server Caller = 1 << iota // also "affinityctl check", which prints the server's warnings
	Status
	Impact

	cli      = Status | Impact
	everyone = Server | cli
)

// check is an entry of the list. It has exactly one of the three functions.
type check struct {
	namespace func(*Input, *Namespace) []Finding
	class     func(*Input, *Class) []Finding
	// clusterWide checks a setting of a class that also concerns the namespaces which do not use the class.
	clusterWide func(*Input, *Class) []Finding

	runBy Caller
	// evenIfInvalid runs the check also for a class that does not compile.
	evenIfInvalid bool
}

// all lists the checks in the order of their findings. A comment says why a caller does not run a check.
var all = []check{
	// A Namespace is often created before its Tenant.
	{namespace: checkTenantExists, runBy: cli},
	{namespace: checkGoverned, runBy: everyone},
	// Audit and warn mode are deliberate steps of an adoption, so they are no mistake of a change.
	{namespace: checkDenies, runBy: Status},
	// The chart's admission policies reject such a write.
	{namespace: checkMode, runBy: Status},
	// Those policies or checkTenantAllows cover a write.
	{namespace: checkDefaultAllowed, runBy: cli},
	// These two tell the author of an annotation that it names the wrong class. For a stored Namespace, they would fire
	// whenever an admin retires a class or narrows a Tenant on purpose.
	{namespace: checkClassesRemain, runBy: Server},
	{namespace: checkTenantAllows, runBy: Server},
	{namespace: checkDefaultGranted, runBy: everyone},
	// This one is last, because it can have more findings than a response has room for.
	{namespace: checkClassesExist, runBy: everyone},

	// The CRD rejects such a write.
	{class: checkValid, runBy: cli, evenIfInvalid: true},
	{class: checkHasNodes, runBy: everyone},
	// The state of the nodes is no mistake in the class that is written.
	{class: checkHasReadyNode, runBy: cli},
	// A class is often written before its nodes get their taints. impact compares reservations node by node.
	{class: checkNodesTainted, runBy: Status},
	// impact tries a Pod of each class, which shows more.
	{class: checkTolerations, runBy: Server | Status},
	// The server does not read NodePools. impact compares the results of FindExpiries, to report a shorter limit too.
	{class: checkTolerationsLast, runBy: Status},

	// These two are about chart values, which a write or a change of a class cannot correct.
	{clusterWide: checkReservationEnforced, runBy: Status},
	{clusterWide: checkTaintsListed, runBy: Status},
	// A change may grant a class before it creates the namespace, and impact already names each new grant.
	{clusterWide: checkGranteesExist, runBy: Server | Status, evenIfInvalid: true},
	// These two correct what the author of the annotation expects. status shows the default that is in effect.
	{clusterWide: checkDefaultValue, runBy: Server | Impact},
	{clusterWide: checkDefaultUnreserved, runBy: Server},
	{clusterWide: checkOnlyDefault, runBy: everyone},
	{clusterWide: checkDefaultPlatform, runBy: everyone},
	{clusterWide: checkDefaultInjected, runBy: everyone},
}

// OfNamespace runs the checks of one namespace.
func OfNamespace(in *Input, n *Namespace) (found []Finding) {
	for _, c := range all {
		if c.namespace != nil && c.runBy&in.Caller != 0 {
			found = append(found, c.namespace(in, n)...)
		}
	}
	return found
}

// OfClass runs the checks of one class that concern its own Pods and nodes.
func OfClass(in *Input, class *Class) (found []Finding) {
	for _, c := range all {
		if c.class != nil && c.appliesTo(in, class) {
			found = append(found, c.class(in, class)...)
		}
	}
	return found
}

// ClusterWide runs the checks of the settings that concern every namespace: reservations and the default class.
func ClusterWide(in *Input, classes ...*Class) (found []Finding) {
	for _, c := range all {
		for _, class := range classes {
			if c.clusterWide != nil && c.appliesTo(in, class) {
				found = append(found, c.clusterWide(in, class)...)
			}
		}
	}
	return found
}

func (c *check) appliesTo(in *Input, class *Class) bool {
	return c.runBy&in.Caller != 0 && (class.Err == nil || c.evenIfInvalid)
}
