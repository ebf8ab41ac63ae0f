package diagnose

// Kind identifies the situation that a finding describes. Several kinds can share a reason.
type Kind int

// The kinds. Each but None has a row in rules (severity.go), and its text in package advise. In the comments below, "it" is the
// workload or Pod that the finding is about.
const (
	None Kind = iota // there is nothing to report

	// What a verdict shows.
	Blocked           // a denial keeps a workload from having its Pods
	DeniedLater       // it would be denied if it were created again or scaled up
	DeniedIfRecreated // it is a finished Job, which creates no more Pods
	RestoreWaits      // a restored Pod waits behind the server's scheduling gate
	Tolerated         // it is admitted despite a violation
	Outside           // an admitted Pod runs outside its class
	MayBeOutside      // a running Pod lacks the constraints of its class, and its node was not read

	// What the earlier stages show, if no other finding explains it. These appear only in a Conclusion.
	Unschedulable  // it has a Pending Pod, or its new Pod finds no node
	Rejected       // a quota or another built-in admission plugin rejects its new Pod
	VerdictUnknown // its verdict could not be determined
	Unverified     // nothing shows that its new Pod would run

	// A new Pod finds no node.
	VolumeUnreachable      // its class has no node that can mount one of its volumes
	VolumeOutside          // no finding has this Kind; it names the milder rule that ruleKind may choose for VolumeUnreachable
	NoFit                  // the policy is the cause, and waiting does not help
	ClassFull              // it would fit if other Pods freed their resources
	Queued                 // it runs to completion, and waits for other such Pods to finish
	OwnConstraints         // its author wrote constraints to select the class's nodes, and those cause the failure
	CannotMove             // it must restart to enter its class, but that restart would fail even without the class
	CannotStart            // it is idle, and could not start even without its class
	CannotRestart          // it runs, but its required Pod affinity would leave a new Pod no node
	NextRolloutStalls      // all its Pods run, but its next rollout would not finish
	EmptyClass             // its class has no nodes
	EmptyClassWhileRunning // its class has no nodes, but it still runs on another node

	// A new Pod may lack room. See fit.go.
	AwaitsAutoscaler       // an autoscaler may add a node for it
	AwaitsAutoscalerToMove // no finding has this Kind; ruleKind chooses it for AwaitsAutoscaler if the Pod runs now, or needs a new kind of node
	RoomInDoubt            // the order of events decides
	MayDisplace            // like Displaces, but the other workload may find room
	PreemptsForNow         // its victims may run again

	// A restart is not known to be safe.
	Displaces        // it takes the capacity that a workload of another namespace needs
	Preempts         // its victims would not run again
	InDoubt          // the simulation has no result
	InDoubtWhileIdle // the same, for a workload without Pods

	// A Pod is Pending now.
	RolloutStalled      // it waits for an old Pod of its workload to stop, and would do so without its class too
	LacksResource       // it lacks a resource, and would be Pending without its class too; another class may have the resource
	PendingWithoutClass // it would be Pending without its class too, for another reason than a resource

	// A Pod is Pending now, and its replacement would get an injection that gives it a node.
	PendingUntilRecreated
	PendingUntilChange // the scan only assumes that injection, so a Problem would block the change that lets the Pod run

	// A Pod is Pending now, but the scheduler has not rejected it.
	AwaitsVolume  // one of its claims has no volume yet
	DriverMissing // its node, or the one selected for its new claim, lacks the CSI driver of one of its volumes

	// A Pod has no node yet, and has older constraints than its replacement would get.
	Stale        // it can reach reserved nodes, or leave the allowed classes of its namespace
	StaleOutside // it can only leave its class

	// Events show that Pods were not created.
	DeniedDespiteTemplate // its Pods were denied, although the scan finds no denial
	DeniedUnknownOwner    // an operator's Pods, or a hook of a failed release, violate their class
	DeniedRecently        // any other denial of a Pod without a known template, such as one that a Service or a Pod owns
	DeniedWithoutOwner
	CreateFailed        // its controller reports an error that does not name our webhook
	CreateFailedEarlier // our webhook was the cause, but the template passes now

	// A class annotation or label has no effect.
	KeyIgnored
	NamespaceExcluded
	NamespaceUngoverned

	// The result depends on another admission plugin.
	NeedsAssumedConstraint   // running Pods got a constraint that it needs, and its template lacks
	NeedsAddedConstraint     // it needs such a constraint, and a dry run confirms that a plugin adds it
	LimitedByAddedConstraint // it finds no node, and such a constraint may be the cause
	ConflictsWithInjection   // such a constraint contradicts a class that is about to be injected
	RejectedByPlugin
	AnnotationInactive

	// Other faults of a workload.
	OnReservedNode
	JobDenied
	HookUnlabelled    // it is a Helm hook that has neither a release nor a class
	Skewed            // its Pods predate the topology spread of its class, and exceed the maxSkew
	SingleDomain      // its class spreads it, but all its Pods are in one topology domain
	NodeAgentInDeny   // it is a node agent in deny mode, so it gets no Pods while the server is down
	CertManagerInDeny // the same, for cert-manager
	TemplateOutdated  // it is a DaemonSet whose stored template has an outdated injection
	NoDaemonNodes     // it is a DaemonSet that no node accepts, whatever its class
	QueuedByKueue

	// Faults of a release.
	ReleaseKeyMistake
	ReleaseUngoverned
	ClassChanging
	ClassChangeStuck
	SchemaClosed     // the schema of its chart rejects values of the release
	ReleaseUnreached // no Pod has the release among its owners
)
