package verdict

// Reason identifies why a verdict was reached. The set is fixed, so it can be a metric label.
//
// Each reason's comment gives the verdict that it has in deny mode. In warn and audit mode, a Pod is Warned
// instead of Denied or Unknown, except for the reasons about its binary affinity. In audit mode, a Pod
// that only breaks a rule is Allowed.
//
// A new reason needs a row in reasonProperties.
type Reason string

// The reasons about the class of a Pod, restricted namespaces and reserved nodes.
//
//reference:table classes
const (
	// ContractBroken means that the Pod's constraints allow a node outside its class.
	//
	// Verdict: Denied. Code: 403.
	ContractBroken Reason = "ContractBroken"

	// FenceBroken means that the Pod could run outside the allowed classes of its restricted namespace, names
	// another class, or is pinned to a node that it may not use.
	//
	// Verdict: Denied. Code: 403.
	FenceBroken Reason = "FenceBroken"

	// ClassReserved means that the Pod could run on reserved nodes that its namespace may not use. See
	// docs/guides/classes.md#who-may-use-reserved-nodes.
	//
	// It is also the reason of the Event about an admitted Pod that is kept off those nodes, and that no other node
	// suits. A HelmRelease or an application gets it if it newly names a class that is reserved for other namespaces.
	//
	// Verdict: Denied. Code: 403.
	ClassReserved Reason = "ClassReserved"

	// ClassesConflict means that the Pod has several classes, from annotations or releases, with no node in
	// common.
	//
	// Verdict: Denied. Code: 409.
	ClassesConflict Reason = "ClassesConflict"

	// ClassNotFound means that the class does not exist or is being deleted. A new Pod gets code 409.
	//
	// Verdict: Denied. Code: 409, 403.
	ClassNotFound Reason = "ClassNotFound"

	// ClassMalformed means that the class name or a delivery annotation is invalid (400), or an AffinityClass
	// violates its CRD (422).
	//
	// Verdict: Denied. Code: 400, 422.
	ClassMalformed Reason = "ClassMalformed"

	// ClassInvalid means that the stored class has no valid selector.
	//
	// Verdict: Denied. Code: 403.
	ClassInvalid Reason = "ClassInvalid"

	// ClassAwaited means that the release's class is not known yet, because an object in `spec.valuesFrom` is
	// missing.
	//
	// Verdict: Unknown. Code: 503.
	ClassAwaited Reason = "ClassAwaited"

	// PolicyChanged means that the Pod was mutated before an edit of its class or its namespace, and would be admitted
	// if it were sent again. client-go does that by itself.
	//
	// A restored Pod that has missed its gate gets this reason too. See
	// docs/reference/rules.md#pods-that-are-created-during-an-edit.
	//
	// Verdict: Denied. Code: 429.
	PolicyChanged Reason = "PolicyChanged"

	// RuntimeClassRejected means that the API server would reject a template's Pods in every mode: its
	// RuntimeClass does not exist, or conflicts with its `nodeSelector`.
	//
	// Verdict: Denied. Code: 403.
	RuntimeClassRejected Reason = "RuntimeClassRejected"
)

// The reasons about failed reads. The three owner reasons are Warned even in deny mode if no owner could
// change the verdict.
//
//reference:table failed-reads
const (
	// OwnerBroken means that an owner is missing or has another UID, or the chain of owners is cyclic or too long.
	// Usually the owner is being deleted.
	//
	// A new Pod gets code 409. See docs/reference/limits.md#admission.
	//
	// Verdict: Denied. Code: 409, 403.
	OwnerBroken Reason = "OwnerBroken"

	// OwnerForbidden means that the server may not read an owner's kind (see the chart value `extraOwnerKinds`), or
	// the kind is not installed. A retry does not help.
	//
	// Verdict: Unknown. Code: 403.
	OwnerForbidden Reason = "OwnerForbidden"

	// OwnerUnreadable means that reading an owner or release failed or timed out. The server's log has the
	// error.
	//
	// Verdict: Unknown. Code: 503.
	OwnerUnreadable Reason = "OwnerUnreadable"

	// ClassForbidden means that the server's roles do not let it read a class, Tenant, release or node.
	//
	// Verdict: Unknown. Code: 403.
	ClassForbidden Reason = "ClassForbidden"

	// ClassUnreadable means that the server could not read the policy, or could not list the objects that use
	// a class.
	//
	// Verdict: Unknown. Code: 503.
	ClassUnreadable Reason = "ClassUnreadable"

	// RuntimeClassUnread means that a template's RuntimeClass was not read, and its selector or tolerations
	// could change the verdict. Add it to the input, or get permission to list RuntimeClasses.
	//
	// Verdict: Unknown. Code: 503.
	RuntimeClassUnread Reason = "RuntimeClassUnread"
)

// The reasons about binary affinity, which reject a Pod in every mode.
//
//reference:table binary-affinity
const (
	// BinaryMalformed means that the binary affinity annotation is invalid.
	//
	// Verdict: Denied. Code: 400.
	BinaryMalformed Reason = "BinaryMalformed"

	// RequireUnsatisfied means that no allowed node meets the Pod's tag requirements.
	//
	// Verdict: Denied. Code: 409.
	RequireUnsatisfied Reason = "RequireUnsatisfied"

	// BinaryLost means that the Pod lacks the translated affinity terms. Our mutating webhook was not called,
	// or another one overwrote `spec.affinity`.
	//
	// Verdict: Unknown. Code: 503.
	BinaryLost Reason = "BinaryLost"

	// NeighboursForbidden means that the server may not list nodes or Pods.
	//
	// Verdict: Unknown. Code: 403.
	NeighboursForbidden Reason = "NeighboursForbidden"

	// NeighboursUnreadable means that nodes or Pods could not be listed in time.
	//
	// Verdict: Unknown. Code: 503.
	NeighboursUnreadable Reason = "NeighboursUnreadable"
)

// The reasons for which a release, a Tenant or a class is rejected.
//
//reference:table other-objects
const (
	// ClassNotAllowed means that a release or application names a class that its namespace may not use, or a
	// Tenant allows a class that its parent does not allow.
	//
	// Verdict: Denied. Code: 403.
	ClassNotAllowed Reason = "ClassNotAllowed"

	// ClassOfParent means that a child release names a different class than its parent.
	//
	// Verdict: Denied. Code: 403.
	ClassOfParent Reason = "ClassOfParent"

	// ValuesUnreadable means that an object in `spec.valuesFrom` could not be read and might name a class. At most 16 are read.
	//
	// Verdict: Unknown. Code: 503, 403.
	ValuesUnreadable Reason = "ValuesUnreadable"

	// ClassUnderived means that the release lacks the fields derived from its class. Another webhook may
	// overwrite them.
	//
	// Verdict: Unknown. Code: 503.
	ClassUnderived Reason = "ClassUnderived"

	// ClassInUse means that releases, Tenants or Namespaces use the class that you are deleting.
	//
	// Verdict: Denied. Code: 409.
	ClassInUse Reason = "ClassInUse"

	// TenantMalformed means that the Tenant maps to no namespace (400) or violates its CRD (422).
	//
	// Verdict: Denied. Code: 400, 422.
	TenantMalformed Reason = "TenantMalformed"

	// TenantInUse means that the Tenant that you are deleting has children.
	//
	// Verdict: Denied. Code: 403.
	TenantInUse Reason = "TenantInUse"
)

// The reasons for which an object is admitted.
//
//reference:table admitted
const (
	// ContractKept means that the Pod satisfies its class.
	//
	// Verdict: Allowed.
	ContractKept Reason = "ContractKept"

	// FenceKept means that the Pod has no class, and stays inside the allowed classes of its restricted
	// namespace.
	//
	// Verdict: Allowed.
	FenceKept Reason = "FenceKept"

	// ClassChanging means that the Pod satisfies its release's previous class, and the upgrade is not
	// finished.
	//
	// Verdict: Allowed.
	ClassChanging Reason = "ClassChanging"

	// Gated means that the Pod has scheduling gates and is validated when the last one is removed.
	//
	// Verdict: Allowed.
	Gated Reason = "Gated"

	// RestoreWaits means that a restored Pod cannot start in its class yet, and waits behind a scheduling gate in
	// every mode. See docs/operations/backup.md#if-a-restored-pod-waits.
	//
	// The message says what it waits for. It is also the reason of the leader's Event on the Pod, and of the problem
	// that `status` and `why` report.
	//
	//reference:table admitted-with-problem
	RestoreWaits Reason = "RestoreWaits"

	// Exempt means that an AffinityExemption covers the Pod.
	//
	// Verdict: Allowed.
	Exempt Reason = "Exempt"

	// BinaryChanged means that the binary affinity annotation of an existing Pod changed, which has no effect.
	//
	// Verdict: Allowed.
	BinaryChanged Reason = "BinaryChanged"

	// NoRelease means that the Pod has no class and no HelmRelease.
	//
	// Verdict: NotGoverned.
	NoRelease Reason = "NoRelease"

	// NoClass means that the release or application has no class.
	//
	// Verdict: NotGoverned.
	NoClass Reason = "NoClass"

	// NodeAgent means that the Pod belongs to a node agent. In this namespace, the API server does not send such
	// Pods to the server. See docs/concepts.md#node-agents.
	//
	// Verdict: NotGoverned.
	NodeAgent Reason = "NodeAgent"

	// MirrorPod means that a node created the Pod for a static Pod.
	//
	// Verdict: NotGoverned.
	MirrorPod Reason = "MirrorPod"

	// Unchanged means that the update changes nothing relevant.
	//
	// Verdict: NotGoverned.
	Unchanged Reason = "Unchanged"

	// ClassDerived means that the release has the fields derived from its class.
	//
	// Verdict: Allowed.
	ClassDerived Reason = "ClassDerived"

	// ClassPermitted means that the application may use the class that it names.
	//
	// Verdict: Allowed.
	ClassPermitted Reason = "ClassPermitted"

	// ClassWellFormed means that the AffinityClass is valid.
	//
	// Verdict: Allowed.
	ClassWellFormed Reason = "ClassWellFormed"

	// ClassUnused means that no release, Tenant or Namespace uses the class that is being deleted.
	//
	// Verdict: Allowed.
	ClassUnused Reason = "ClassUnused"

	// TenantSound means that the Tenant is valid.
	//
	// Verdict: Allowed.
	TenantSound Reason = "TenantSound"
)
