package fix

// The kinds that only a scan reports, because they depend on existing Pods and nodes.
const (
	AddToleration   Kind = "AddToleration"   // add tolerations to the workload
	TolerateInClass Kind = "TolerateInClass" // add tolerations to a class that is injected
	RelaxSpread     Kind = "RelaxSpread"     // make a topology spread of the workload a preference
	Uncordon        Kind = "Uncordon"        // uncordon a node of the class
	Govern          Kind = "Govern"          // have the policy enforced in a namespace
)

// The kinds of a scan that need a person.
const (
	AddNodes           Kind = "AddNodes"           // add, label, repair or free up nodes
	MoveData           Kind = "MoveData"           // move a volume's data into the class
	Inspect            Kind = "Inspect"            // find out what could not be determined
	RepairInstallation Kind = "RepairInstallation" // install or repair the admission server
)
