package verdict

// This file says what each reason means for the modes, exemptions, Events and scans. Other code asks a method of
// Reason, and keeps no list of its own. A test fails if a reason has no row in reasonProperties.

// properties is a set of facts about a reason. The method that tests each one describes it.
type properties uint16

const (
	isProblem properties = 1 << iota
	recurs
	isViolation
	allowsWrongNodes
	leavesClass
	isUnusableClass
	isFailedRead
	dependsOnCreation
	provesClassExists
)

// The usual sets.
const (
	// admitted is for a reason that never rejects a request.
	admitted properties = 0
	// rejected is for a rejection that a retry may end.
	rejected = isProblem
	// invalid is for a rejection that lasts until someone changes the object or the policy.
	invalid = rejected | recurs
	// violation is for a Pod that breaks a rule of package decide.
	violation = invalid | isViolation
)

var reasonProperties = map[Reason]properties{
	ContractBroken:       violation | allowsWrongNodes | leavesClass | provesClassExists,
	FenceBroken:          violation | allowsWrongNodes | leavesClass,
	ClassReserved:        violation | allowsWrongNodes,
	ClassesConflict:      violation,
	ClassNotFound:        invalid | isUnusableClass,
	ClassMalformed:       invalid | isUnusableClass,
	ClassInvalid:         invalid | isUnusableClass | provesClassExists,
	ClassAwaited:         rejected,
	PolicyChanged:        rejected | dependsOnCreation,
	RuntimeClassRejected: invalid,

	OwnerBroken:        rejected | dependsOnCreation,
	OwnerForbidden:     rejected,
	OwnerUnreadable:    rejected | isFailedRead,
	ClassForbidden:     rejected | isFailedRead,
	ClassUnreadable:    rejected | isFailedRead,
	RuntimeClassUnread: rejected,

	BinaryMalformed:      invalid,
	RequireUnsatisfied:   invalid,
	BinaryLost:           rejected | dependsOnCreation,
	NeighboursForbidden:  rejected,
	NeighboursUnreadable: rejected,

	ClassNotAllowed:  invalid,
	ClassOfParent:    rejected,
	ValuesUnreadable: rejected,
	ClassUnderived:   rejected,
	ClassInUse:       rejected,
	TenantMalformed:  invalid,
	TenantInUse:      rejected,

	ContractKept:    admitted | provesClassExists,
	FenceKept:       admitted,
	ClassChanging:   admitted | provesClassExists,
	Gated:           isProblem | provesClassExists, // the denial is only postponed
	RestoreWaits:    admitted,
	Exempt:          admitted | provesClassExists,
	BinaryChanged:   admitted,
	NoRelease:       admitted,
	NoClass:         admitted,
	NodeAgent:       admitted,
	MirrorPod:       admitted,
	Unchanged:       admitted,
	ClassDerived:    admitted | provesClassExists,
	ClassPermitted:  admitted,
	ClassWellFormed: admitted,
	ClassUnused:     admitted,
	TenantSound:     admitted,
}

// has is false for a reason that no review gives, such as that of a finding or of another program's Event.
func (r Reason) has(p properties) bool { return reasonProperties[r]&p != 0 }

// IsProblem reports whether the reason rejects a request in deny mode, now or when the Pod loses its last scheduling
// gate. The server's other Events only give advice, such as about a deprecated value or a class without nodes.
func (r Reason) IsProblem() bool { return r.has(isProblem) }

// Recurs reports whether every attempt to create the Pod is denied again, unlike one after a failed read.
func (r Reason) Recurs() bool { return r.has(recurs) }

// IsViolation reports whether the Pod was evaluated, and breaks a rule. An exemption can cover such a Pod.
func (r Reason) IsViolation() bool { return r.has(isViolation) }

// AllowsWrongNodes reports whether the Pod could run outside its class or the allowed classes, or on reserved nodes.
func (r Reason) AllowsWrongNodes() bool { return r.has(allowsWrongNodes) }

// LeavesClass reports whether the Pod could run outside its class or the allowed classes. Only a Pod or a template gets
// such a reason.
func (r Reason) LeavesClass() bool { return r.has(leavesClass) }

// IsUnusableClass reports whether the class is malformed, missing or invalid. Standard mode denies such a Pod.
func (r Reason) IsUnusableClass() bool { return r.has(isUnusableClass) }

// IsFailedRead reports whether the Pod's owners or the policy could not be read, and a later attempt may succeed. A
// forbidden owner kind is normal, but a forbidden policy is an outage that an admin will repair.
func (r Reason) IsFailedRead() bool { return r.has(isFailedRead) }

// DependsOnCreation reports whether the reason is about the request that a controller sent. A scan of the Pod's
// template cannot show it.
func (r Reason) DependsOnCreation() bool { return r.has(dependsOnCreation) }

// ProvesClassExists reports whether the verdict's classes exist. With any other reason, their names are untrusted input.
func (r Reason) ProvesClassExists() bool { return r.has(provesClassExists) }
