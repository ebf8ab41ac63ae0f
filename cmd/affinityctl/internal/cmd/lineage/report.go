package lineage

import (
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Report is a lineage, with its JSON.
type Report struct {
	Object   ObjectName `json:"object"`
	Outcome  string     `json:"outcome"`  // Resolved, Unmanaged, Ambiguous, Broken or Unknown
	Releases []string   `json:"releases"` // namespace/name of those reached; several when Ambiguous
	Classes  []string   `json:"classes"`  // that they name, in the same order; empty for none
	Why      string     `json:"why"`      // what stands in the way of one release; empty when Resolved
	Branches []Branch   `json:"branches"` // the ways up; one, but when Ambiguous
}

// ObjectName names one.
type ObjectName struct {
	Group     string `json:"group"`
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

// Branch is one way up, from the object on.
type Branch struct {
	Release string `json:"release"` // that it ends at; empty for none
	Hops    []Hop  `json:"hops"`
}

// Hop is one step.
type Hop struct {
	ObjectName
	Via   string `json:"via"`   // controller, owner or flux-label; empty for the first
	Found bool   `json:"found"` // false for the step that could not be made
	// Application is what a release stands for; the zero objectName for other objects.
	Application ObjectName `json:"-"`
}

// NewReport tells of the outcome of a walk from an object.
func NewReport(object *lineage.Object, outcome lineage.Outcome) *Report {
	r := &Report{Object: NameOf(object), Releases: []string{}, Classes: []string{}, Branches: []Branch{}}
	switch o := outcome.(type) {
	case lineage.Resolved:
		r.Outcome = "Resolved"
		r.addResolved(o)
	case lineage.Ambiguous:
		r.Outcome, r.Why = "Ambiguous", "the owners lead to different releases, and the classes of all of them apply"
		for _, branch := range o.Branches {
			r.addResolved(branch)
		}
	case lineage.Unmanaged:
		r.Outcome, r.Why = "Unmanaged", o.Top.String()+": "+string(o.Why)
		r.Branches = append(r.Branches, Branch{Hops: newHops(o.Chain)})
	case lineage.Broken:
		r.Outcome, r.Why = "Broken", string(o.Why)
		r.Branches = append(r.Branches, Branch{Hops: append(newHops(o.Chain), unreadHop(o.Hop))})
	case lineage.Unknown:
		r.Outcome, r.Why = "Unknown", o.Err.Error()
		r.Branches = append(r.Branches, Branch{Hops: append(newHops(o.Chain), unreadHop(o.Hop))})
	}
	return r
}

func (r *Report) addResolved(found lineage.Resolved) {
	name := found.Release.Namespace + "/" + found.Release.Name
	r.Releases = append(r.Releases, name)
	r.Classes = append(r.Classes, inheritedClass(found))
	r.Branches = append(r.Branches, Branch{Release: name, Hops: newHops(found.Chain)})
}

// inheritedClass is the class of the topmost release that names one: a part inherits it.
func inheritedClass(found lineage.Resolved) string {
	class := ""
	for _, release := range found.Releases() {
		if name := policy.OfRelease(release).Class; name != "" {
			class = name
		}
	}
	return class
}

func newHops(chain []lineage.Hop) []Hop {
	found := make([]Hop, 0, len(chain)+1)
	for _, hop := range chain {
		next := Hop{ObjectName: NameOf(hop.Object), Via: string(hop.Via), Found: true}
		if hop.Object.Release != nil && lineage.IsApplication(hop.Object) {
			labels := hop.Object.Labels
			next.Application = ObjectName{labels[lineage.LabelApplicationGroup], labels[lineage.LabelApplicationKind], hop.Object.Namespace, labels[lineage.LabelApplicationName]}
		}
		found = append(found, next)
	}
	return found
}

func unreadHop(hop lineage.Hop) Hop {
	r := hop.Ref
	return Hop{ObjectName: ObjectName{r.Group, r.Kind, r.Namespace, r.Name}, Via: string(hop.Via)}
}

// NameOf returns the name under which reports list an object.
func NameOf(o *lineage.Object) ObjectName {
	return ObjectName{o.Group, o.Kind, o.Namespace, o.Name}
}
