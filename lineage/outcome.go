package lineage

// Outcome is the result of Trace: Resolved, Unmanaged, Ambiguous, Broken or Unknown.
// A failed read is never Unmanaged.
type Outcome interface{ outcome() }

// Via is the kind of link through which a hop was reached.
type Via string

// The links that Trace follows.
const (
	ViaStart      Via = ""           // the object the walk began at
	ViaController Via = "controller" // its controller reference
	ViaOwner      Via = "owner"      // another owner reference
	ViaFluxLabel  Via = "flux-label" // helm.toolkit.fluxcd.io/name and /namespace
)

// Hop is one step of a walk. Object is nil when the hop could not be read.
type Hop struct {
	Ref    Ref
	Via    Via
	Object *Object
}

// Resolved means that exactly one release was reached. Chain lists every hop from the starting
// object upwards; its last hop is Release.
type Resolved struct {
	Release *Object
	Chain   []Hop
}

// Unmanaged means that the chain ends at Top, an object with no owners and no valid Flux label.
type Unmanaged struct {
	Top   *Object
	Chain []Hop
	Why   Why
}

// Why is the reason that an object is unmanaged.
type Why string

// A label that names a missing release and a label that names a release for another namespace
// share one reason. Separate reasons would reveal what exists in other namespaces.
const (
	WhyNoOwner   Why = "no owner and no Flux label"
	WhyFluxLabel Why = "the Flux label names no release that deploys here"
)

// Ambiguous means that several releases were reached. It has one branch for each release, sorted
// by namespace and name.
type Ambiguous struct {
	Branches []Resolved
}

// Broken means that an owner is missing or has a different UID, that the references form a
// cycle, or that the chain exceeds a limit.
type Broken struct {
	Hop   Hop
	Chain []Hop
	Why   BrokenWhy
}

// BrokenWhy is the reason that a chain is broken. A missing owner and a UID mismatch share one value.
type BrokenWhy string

// The reasons for a broken chain.
const (
	BrokenDangling BrokenWhy = "an owner reference leads to no such object"
	BrokenCycle    BrokenWhy = "the owner references form a cycle"
	BrokenBound    BrokenWhy = "the chain of owners is over the bound of 16 hops, 32 reads or 8 owners that do not control"
)

// Unknown means that a hop could not be read. Lasting is true if retrying will not help and an
// admin has to act: the read is forbidden, or the kind is not served.
type Unknown struct {
	Hop     Hop
	Chain   []Hop
	Lasting bool
	Err     error
}

func (Resolved) outcome()  {}
func (Unmanaged) outcome() {}
func (Ambiguous) outcome() {}
func (Broken) outcome()    {}
func (Unknown) outcome()   {}
