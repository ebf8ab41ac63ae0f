package ui

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file builds the web UI pages about AffinityClasses.

// class is an AffinityClass with the resources of the nodes that it can use.
type class struct {
	describe.Class
	Bars []bar
}

func newClass(c describe.Class, all []nodes.Node) class {
	usable := func(n *nodes.Node) bool { return slices.Contains(n.Classes, c.Name) && !c.Unusable[n.Name] }
	return class{Class: c, Bars: resourceBars(all, usable)}
}

// NoUsableNode reports whether the class has nodes, but can use none of them.
func (c *class) NoUsableNode() bool { return len(c.Nodes) > 0 && len(c.Unusable) == len(c.Nodes) }

// SelectorText returns the selector of the class.
func (c *class) SelectorText() string { return classes.SelectorText(&c.Class) }

// Properties returns the properties that only some classes have.
func (c *class) Properties() []output.Label { return classes.Properties(&c.Class) }

// Example returns a Pod spec fragment that satisfies the class and tolerates the taints of its nodes.
func (c *class) Example() string {
	spec := map[string]any{}
	if len(c.Selector) > 0 {
		spec["nodeSelector"] = c.Selector
	}
	if len(c.Terms) > 0 {
		spec["affinity"] = map[string]any{"nodeAffinity": map[string]any{
			"requiredDuringSchedulingIgnoredDuringExecution": map[string]any{"nodeSelectorTerms": c.Terms}}}
	}
	if len(c.Tolerations) > 0 {
		spec["tolerations"] = c.Tolerations
	}
	text, err := yaml.Marshal(spec)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// resourceBars returns the bars of CPU, memory and each extended resource, such as a GPU, summed over
// the schedulable nodes that include selects.
func resourceBars(list []nodes.Node, include func(*nodes.Node) bool) []bar {
	extended := map[string]bool{}
	for i := range list {
		if list[i].Usage == nil {
			continue
		}
		for name := range list[i].Usage.Allocatable {
			if isExtendedResource(name) {
				extended[name] = true
			}
		}
	}

	var bars []bar
	for _, name := range append([]string{"cpu", "memory"}, sortedKeys(extended)...) {
		var used, all resource.Quantity
		for i := range list {
			n := &list[i]
			if n.Usage == nil || !n.Schedulable || !include(n) {
				continue
			}
			used.Add(parseQuantityOrZero(n.Usage.Requested[name]))
			all.Add(parseQuantityOrZero(n.Usage.Allocatable[name]))
		}
		if !all.IsZero() {
			bars = append(bars, newBar(name, used.String(), all.String()))
		}
	}
	return bars
}

// isExtendedResource reports whether a resource has a domain, as in nvidia.com/gpu. Built-in ones have none.
func isExtendedResource(name string) bool { return strings.Contains(name, "/") }

func parseQuantityOrZero(text string) resource.Quantity {
	found, err := resource.ParseQuantity(text)
	if err != nil {
		return resource.Quantity{}
	}
	return found
}

// unreadKinds lists the kinds that a report lacks. Their counts are shown as unknown, not as 0.
type unreadKinds []string

// Lacks reports whether a kind was not read.
func (u unreadKinds) Lacks(kind string) bool { return slices.Contains(u, kind) }

type classesView struct {
	links
	Classes   []*class
	Namespace *describe.Namespace // the selected one, or nil
	Summary   string
	Notes     []string
	Map       zones
}

func queryClasses(req *viewRequest) (query, error) {
	namespace := req.namespace()
	return queryIn(namespace, newRequest("classes", classes.Run, classes.Options{ForNamespace: namespace != ""})), nil
}

func fillClasses(req *viewRequest, q query) (any, error) {
	found, err := read[classes.Report](req, q)
	if err != nil {
		return nil, err
	}

	all, notes := readNodes(req)
	v := &classesView{links: req.links(), Namespace: found.Namespace, Summary: found.Listing().Summary, Notes: slices.Concat(found.Notes, notes)}
	for _, c := range searchRows(req, found.Classes, func(c *describe.Class) string { return c.Name }) {
		v.Classes = append(v.Classes, new(newClass(c, all)))
	}
	v.Map = zoneMap(all, func(n *nodes.Node) bool { return len(n.Classes) > 0 })
	return v, nil
}

type classView struct {
	class
	pages
	unreadKinds
	Map       zones
	Occupancy *classes.Occupancy
	UsableBy  []string // as in classes.Detail
	Rows      []workloadRow
	Summary   string
	Problems  []string
}

// KnowsUsableBy reports whether UsableBy is complete, even if it is empty.
func (v *classView) KnowsUsableBy() bool { return v.UsableBy != nil }

func queryClass(req *viewRequest) (query, error) {
	namespace := req.namespace()
	options := classes.DescribeOptions{Options: classes.Options{ForNamespace: namespace != ""}, Name: req.PathValue("name")}
	return queryIn(namespace, newRequest("classes", classes.Describe, options)), nil
}

func fillClass(req *viewRequest, q query) (any, error) {
	// Read the workloads first, so that the class can be described from their scan. The page works without them. After an
	// error, workloads is an empty report.
	shown, workloadsErr := read[workloads.Report](req, releasesQuery(q.Namespace))
	found, err := read[classes.Detail](req, q)
	if err != nil {
		return nil, err
	}

	all, notes := readNodes(req)
	v := &classView{class: newClass(found.Class, all), Occupancy: found.Occupancy, UsableBy: found.UsableBy, unreadKinds: found.Unread, Problems: slices.Concat(found.Notes, notes)}
	v.Summary = found.Listing().Summary
	v.Map = zoneMap(all, func(n *nodes.Node) bool { return slices.Contains(n.Classes, found.Name) })

	if workloadsErr != nil {
		v.Problems = append(v.Problems, "Could not read the workloads in this class: "+forPage(workloadsErr.Error()))
	}
	v.Problems = append(v.Problems, shown.Notes...)
	v.Rows, v.pages = paginate(req, workloadRows(&shown, workloads.Filter{Class: found.Name}))
	return v, nil
}
