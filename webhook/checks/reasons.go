package checks

// The reasons of the findings about a namespace.
//
//reference:table checks
const (
	// ReasonTenantMissing means that a namespace may use no class, because its Tenant or an ancestor does not exist.
	ReasonTenantMissing = "TenantMissing"

	// ReasonNotEnforced means that the mode of a namespace does not enforce its allowed classes, its default or
	// injection. See docs/concepts.md#restricted-namespaces.
	ReasonNotEnforced = "NotEnforced"

	// ReasonUnknownMode means that the `enforce` label of a namespace has an invalid value, which counts as `deny`.
	ReasonUnknownMode = "UnknownMode"

	// ReasonDefaultNotAllowed means that the default of a namespace is not one of its allowed classes.
	ReasonDefaultNotAllowed = "DefaultNotAllowed"

	// ReasonClassTerminating means that a namespace names a class that is being deleted.
	ReasonClassTerminating = "ClassTerminating"

	// ReasonClassNotAllowed means that a namespace names a class that its Tenant does not allow.
	ReasonClassNotAllowed = "ClassNotAllowed"

	// ReasonClassReserved means that the default of a namespace is reserved for other namespaces.
	ReasonClassReserved = "ClassReserved"

	// ReasonClassNotFound means that a namespace names a class that does not exist.
	ReasonClassNotFound = "ClassNotFound"
)

// The reasons of the findings about a class.
//
//reference:table checks
const (
	// ReasonClassInvalid means that a stored class has no valid selector.
	ReasonClassInvalid = "ClassInvalid"

	// ReasonNoNodes means that a class matches no node.
	ReasonNoNodes = "NoNodes"

	// ReasonNoReadyNodes means that every node of a class is cordoned or not ready.
	ReasonNoReadyNodes = "NoReadyNodes"

	// ReasonNodesUntainted means that a reserved node lacks a taint of its class, so other Pods may run on it.
	ReasonNodesUntainted = "NodesUntainted"

	// ReasonNodesNotTolerated means that a class does not tolerate its nodes.
	ReasonNodesNotTolerated = "NodesNotTolerated"

	// ReasonTolerationExpires means that a class tolerates a `NoExecute` taint of its nodes only for
	// `tolerationSeconds`.
	ReasonTolerationExpires = "TolerationExpires"

	// ReasonReservationOpen means that namespaces that are not in `deny` mode can reach reserved nodes.
	ReasonReservationOpen = "ReservationOpen"

	// ReasonTaintNotListed means that `reservedNodes.taints` lacks a taint.
	ReasonTaintNotListed = "TaintNotListed"

	// ReasonNamespaceNotFound means that `spec.exclusive.namespaces` lists a namespace that does not exist.
	ReasonNamespaceNotFound = "NamespaceNotFound"

	// ReasonDefaultIgnored means that an `is-default-class` annotation is neither `true` nor `false`.
	ReasonDefaultIgnored = "DefaultIgnored"

	// ReasonDefaultReserved means that the cluster's default reserves its nodes, so it applies only in the namespaces
	// that may use them.
	ReasonDefaultReserved = "DefaultReserved"

	// ReasonSeveralDefaults means that two classes are marked as the default.
	ReasonSeveralDefaults = "SeveralDefaults"

	// ReasonOtherPlatformUntainted means that a node of another architecture or operating system than those of the
	// default has no taint.
	ReasonOtherPlatformUntainted = "OtherPlatformUntainted"

	// ReasonDefaultNotInjected means that injection is off where the default applies.
	ReasonDefaultNotInjected = "DefaultNotInjected"
)
