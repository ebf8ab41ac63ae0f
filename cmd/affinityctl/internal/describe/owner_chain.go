package describe

import (
	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// OwnerChain describes the chain of owners from an object to its HelmRelease.
type OwnerChain struct {
	Object   ObjectName `json:"object"`
	Outcome  string     `json:"outcome"`  // Resolved, Unmanaged, Ambiguous, Broken or Unknown
	Releases []string   `json:"releases"` // namespace/name of each release that was reached; several if Ambiguous
	Classes  []string   `json:"classes"`  // the class of each release, in the same order; "" if it has none
	Why      string     `json:"why"`      // why the chain does not lead to exactly one release; empty if Resolved
	Branches []Branch   `json:"branches"` // the chains of owners; several only if Ambiguous

	top string // the end of a chain that does not refer to a release at all
}

// ObjectName identifies an object.
type ObjectName struct {
	Group     string `json:"group"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// Branch is one chain of owners, starting with the object itself.
type Branch struct {
	Release string `json:"release"` // the release at the end of the chain; empty if there is none
	Hops    []Hop  `json:"hops"`
	// Bypassed lists the owners that Hops lacks, because the walk reached the release through labels instead.
	Bypassed []ObjectName `json:"-"`
}

// Hop is one object in a chain of owners.
type Hop struct {
	ObjectName
	Via   string `json:"via"`   // how the object was found: controller, owner, flux-label or application-labels; empty for the first hop
	Found bool   `json:"found"` // false if the object does not exist or could not be read
	// Class is the class annotation of a Pod, or of the highest owner that names a class. Lower owners have none
	// here, because theirs has no effect.
	Class string `json:"class,omitempty"`
	// Application is the application that a HelmRelease implements. It is zero for other objects.
	Application ObjectName `json:"-"`
}

// NewOwnerChain converts the outcome of a lineage walk.
func NewOwnerChain(object *lineage.Object, outcome lineage.Outcome) *OwnerChain {
	return NewPodOwnerChain(object, &review.Pod{}, outcome)
}

// NewPodOwnerChain is like NewOwnerChain for an object whose Pod or Pod template is known. Only that shows whether it is a node
// agent, which ignores the class of its owners.
func NewPodOwnerChain(object *lineage.Object, pod *review.Pod, outcome lineage.Outcome) *OwnerChain {
	c := &OwnerChain{Object: NameOf(object), Releases: []string{}, Classes: []string{}, Branches: []Branch{}}
	switch o := outcome.(type) {
	case lineage.Resolved:
		c.Outcome = "Resolved"
		c.addResolved(o, pod)
	case lineage.Ambiguous:
		c.Outcome = "Ambiguous"
		c.Why = "the owners lead to different releases, and the classes of all of them apply"
		for _, branch := range o.Branches {
			c.addResolved(branch, pod)
		}
	case lineage.Unmanaged:
		c.Outcome = "Unmanaged"
		c.Why = o.Top.String() + ": " + string(o.Why)
		if o.Why == lineage.WhyNoOwner {
			c.top = o.Top.String()
		}
		c.Branches = append(c.Branches, Branch{Hops: newHops(o.Chain, pod, completeChain)})
	case lineage.Broken:
		c.Outcome = "Broken"
		c.Why = string(o.Why)
		c.Branches = append(c.Branches, interruptedBranch(o.Chain, o.Hop, pod))
	case lineage.Unknown:
		c.Outcome = "Unknown"
		c.Why = o.Err.Error()
		c.Branches = append(c.Branches, interruptedBranch(o.Chain, o.Hop, pod))
	}
	return c
}

func (c *OwnerChain) addResolved(found lineage.Resolved, pod *review.Pod) {
	name := found.Release.Namespace + "/" + found.Release.Name
	c.Releases = append(c.Releases, name)
	c.Classes = append(c.Classes, inheritedClass(found))

	branch := Branch{Release: name, Hops: newHops(found.Chain, pod, completeChain)}
	for _, hop := range found.Chain {
		if hop.BypassedChain == nil {
			continue
		}
		for _, owner := range namedclass.OwnersOn(*hop.BypassedChain) {
			branch.Bypassed = append(branch.Bypassed, NameOf(owner))
		}
	}
	c.Branches = append(c.Branches, branch)
}

// inheritedClass returns the class of the topmost release that names one, which its child releases
// inherit.
func inheritedClass(found lineage.Resolved) string {
	class := ""
	for _, release := range found.Releases() { // the topmost comes last
		if name := policy.OfRelease(release).Class; name != "" {
			class = name
		}
	}
	return class
}

// The values of the parameter complete of newHops.
const (
	completeChain    = true
	interruptedChain = false // its last object has an owner that is missing or was not read
)

// newHops converts a chain of owners to the hops of a report.
func newHops(chain []lineage.Hop, pod *review.Pod, complete bool) []Hop {
	var owners []*lineage.Object
	if len(chain) > 0 && chain[0].Object.Release == nil {
		owners = namedclass.OwnersOn(chain)
		if chain[0].Object.GroupKind != state.Pod {
			owners = append([]*lineage.Object{chain[0].Object}, owners...)
		}
	}

	// Leave out the Pod's own class, so that the report also shows the owner's class that it overrides.
	record := map[string]string{affinityclass.InjectedAnnotation: pod.Metadata.Annotations[affinityclass.InjectedAnnotation]}
	named := namedclass.Find(record, namedclass.Chain{Owners: owners, Incomplete: !complete, Host: pod.MayBeNodeAgent()})

	found := make([]Hop, 0, len(chain)+1)
	for i, hop := range chain {
		next := Hop{ObjectName: NameOf(hop.Object), Via: string(hop.Via), Found: true}
		isPod := i == 0 && hop.Object.GroupKind == state.Pod
		if isPod || hop.Object == named.Owner {
			next.Class = lineage.ClassName(hop.Object.Annotations[policy.ClassAnnotation])
		}
		if hop.Object.Release != nil && lineage.IsApplication(hop.Object) {
			labels := hop.Object.Labels
			next.Application = ObjectName{
				Group:     labels[lineage.LabelApplicationGroup],
				Kind:      labels[lineage.LabelApplicationKind],
				Namespace: hop.Object.Namespace,
				Name:      labels[lineage.LabelApplicationName],
			}
		}
		found = append(found, next)
	}
	return found
}

// interruptedBranch returns the branch for a chain, followed by the owner at which the walk stopped.
func interruptedBranch(chain []lineage.Hop, stoppedAt lineage.Hop, pod *review.Pod) Branch {
	ref := stoppedAt.Ref
	notFound := Hop{ObjectName: ObjectName{ref.Group, ref.Kind, ref.Namespace, ref.Name}, Via: string(stoppedAt.Via)}
	return Branch{Hops: append(newHops(chain, pod, interruptedChain), notFound)}
}

// NameOf returns the name under which reports list an object.
func NameOf(o *lineage.Object) ObjectName {
	return ObjectName{o.Group, o.Kind, o.Namespace, o.Name}
}

// EndsWithoutRelease reports whether the chain ends at an object that has no owner and refers to no release.
func (c *OwnerChain) EndsWithoutRelease() bool { return c.top != "" }

// Top returns the last object of a chain that ends without a release, or "" if the chain has another end.
func (c *OwnerChain) Top() string { return c.top }
