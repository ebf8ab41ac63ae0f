package why

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// subject is the part of a scan that a report is about.
type subject struct {
	objects sets.Set[inventory.Object] // the named Pod or workload and all descendants, even those without an item
	items   []Item                     // the findings about their releases belong in the report too
	release string                     // namespace/name, if the user named a release

	// lineage has the named object and its owners, if it has no Pods. The Event about a denied Pod is on the top owner.
	lineage map[describe.ObjectName]bool
}

func objectsOf(results []*scan.ObjectResult) sets.Set[inventory.Object] {
	objects := sets.New[inventory.Object]()
	for _, s := range results {
		objects.Insert(s.Object)
	}
	return objects
}

func nameOf(o inventory.Object) describe.ObjectName {
	group := schema.FromAPIVersionAndKind(o.APIVersion, o.Kind).Group
	return describe.ObjectName{Group: group, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}

// problemsIn returns the findings about the subject. Each lists only the objects that belong to the subject.
func (s subject) problemsIn(scanned *scan.Scan) (problems []scan.Problem) {
	covered := s.objects.Union(s.partsWithProblems(scanned))
	for _, p := range slices.Concat(scanned.Problems, scanned.Notes) {
		p.Objects = s.relevantObjects(&p, covered)
		if len(p.Objects) > 0 {
			problems = append(problems, p)
		}
	}
	return problems
}

// partsWithProblems returns the objects that have a finding and are part of one of the subject's workloads.
func (s subject) partsWithProblems(scanned *scan.Scan) sets.Set[inventory.Object] {
	parts := sets.New[inventory.Object]()
	for _, record := range scanned.Workloads {
		if !s.objects.Has(record.Object) {
			continue
		}
		for _, p := range record.Problems {
			for _, object := range p.Objects {
				if record.Includes(object) {
					parts.Insert(object)
				}
			}
		}
	}
	return parts
}

// relevantObjects returns the objects of a problem that are covered, or that affect the whole subject.
func (s subject) relevantObjects(p *scan.Problem, covered sets.Set[inventory.Object]) []inventory.Object {
	switch {
	case p.Objects[0].Kind == lineage.HelmRelease.Kind:
		hasItem := slices.ContainsFunc(s.items, func(i Item) bool { return i.Release == p.Release() })
		if p.Release() == s.release || hasItem {
			return p.Objects
		}
		return nil
	case p.Reason == diagnose.ReasonPodsDenied && s.lineage[nameOf(p.Objects[0])]:
		return p.Objects
	case p.Reason == diagnose.ReasonNamespaceAnnotation:
		return p.Objects[:1] // the Namespace
	case p.Reason == diagnose.ReasonHookWithoutRelease && s.release != "": // the hook may belong to that release
		return p.Objects
	}
	return slices.DeleteFunc(slices.Clone(p.Objects), func(o inventory.Object) bool { return !covered.Has(o) })
}
