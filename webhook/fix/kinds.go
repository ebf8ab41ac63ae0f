package fix

// Kind identifies a kind of change. Each constant of this type needs a test case in
// test/integration/cli/advice, or an entry in the needsPerson table there.
type Kind string

// The kinds that can have a Command or a Patch.
const (
	NameClass        Kind = "NameClass"        // name a class, or another one, where the workload gets its class
	EnableInjection  Kind = "EnableInjection"  // give the namespace the inject label
	DeliverToPods    Kind = "DeliverToPods"    // have a HelmRelease's class injected into its Pods
	AddConstraints   Kind = "AddConstraints"   // add node constraints and tolerations to the workload
	RemoveToleration Kind = "RemoveToleration" // remove the tolerations that reach reserved nodes
	Recreate         Kind = "Recreate"         // delete a Pod or restart a workload, so that it is injected again
	TaintNodes       Kind = "TaintNodes"       // give the nodes of an exclusive class its taints
	CorrectKey       Kind = "CorrectKey"       // replace or remove a label or annotation that has no effect
)

// The kinds that need a person.
const (
	ChooseClass      Kind = "ChooseClass"      // choose among the classes that Text lists
	RemoveConstraint Kind = "RemoveConstraint" // give up a node constraint of the workload; it may have a Patch
	AllowClass       Kind = "AllowClass"       // add a class to an existing list of allowed classes
	GrantClass       Kind = "GrantClass"       // add a namespace to spec.exclusive.namespaces of a class
	Correct          Kind = "Correct"          // correct a value or an object that the problem names
	Retry            Kind = "Retry"            // send the request again later
	CreateClass      Kind = "CreateClass"      // choose the nodes of a missing class
	ChangeQueue      Kind = "ChangeQueue"      // choose a Kueue queue whose flavors suit the workload
	StayInside       Kind = "StayInside"       // do without the nodes that the next fix would open
	Exempt           Kind = "Exempt"           // decide that a workload may leave its classes
	ScopeExemption   Kind = "ScopeExemption"   // choose the namespaces or Pods of an AffinityExemption
)

// The kinds that only a scan reports, because they depend on existing Pods and nodes.
const (
	AddToleration   Kind = "AddToleration"   // add tolerations to the workload
	TolerateInClass Kind = "TolerateInClass" // add tolerations to a class that is injected
	Uncordon        Kind = "Uncordon"        // uncordon a node of the class
	Govern          Kind = "Govern"          // have the policy enforced in a namespace
)

// The kinds of a scan that need a person.
const (
	RelaxSpread        Kind = "RelaxSpread"        // make a topology spread of the workload a preference; it may have a Patch
	AddNodes           Kind = "AddNodes"           // add, label, repair or free up nodes
	MoveData           Kind = "MoveData"           // move a volume's data into the class
	Inspect            Kind = "Inspect"            // find out what could not be determined
	RepairInstallation Kind = "RepairInstallation" // install or repair the admission server
	CorrectChange      Kind = "CorrectChange"      // restore a line that a proposed change drops or misspells; later fixes accept the change
)
