package ui

import (
	"net/http"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
)

// This file builds the web UI pages about AffinityClasses.

// class is an AffinityClass with the resources of its schedulable nodes.
type class struct {
	classes.Class
	Bars []bar
}

// SelectorLines describes the class's selector in words, with one line for each alternative term.
func (c *class) SelectorLines() []string {
	var all, selector []string
	for _, key := range sortedKeys(c.Selector) {
		selector = append(selector, key+" is "+c.Selector[key])
	}
	for _, term := range c.Terms {
		clauses := slices.Clone(selector)
		for _, e := range term.MatchExpressions {
			clauses = append(clauses, describeRequirement(e.Key, string(e.Operator), e.Values))
		}
		for _, e := range term.MatchFields {
			clauses = append(clauses, describeRequirement(e.Key, string(e.Operator), e.Values))
		}
		all = append(all, strings.Join(clauses, " and "))
	}
	if len(all) == 0 && len(selector) > 0 {
		all = []string{strings.Join(selector, " and ")}
	}
	return all
}

func describeRequirement(key, operator string, values []string) string {
	list := strings.Join(values, " or ")
	switch operator {
	case "NotIn":
		return key + " is not " + list
	case "Exists":
		return key + " is set"
	case "DoesNotExist":
		return key + " is not set"
	case "Gt":
		return key + " is over " + list
	case "Lt":
		return key + " is under " + list
	}
	return key + " is " + list
}

// Example returns a Pod spec fragment that satisfies the class.
func (c *class) Example() string {
	spec := map[string]any{}
	if len(c.Selector) > 0 {
		spec["nodeSelector"] = c.Selector
	}
	if len(c.Terms) > 0 {
		spec["affinity"] = map[string]any{"nodeAffinity": map[string]any{
			"requiredDuringSchedulingIgnoredDuringExecution": map[string]any{"nodeSelectorTerms": c.Terms}}}
	}
	text, err := yaml.Marshal(spec)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// resourceBars returns CPU and memory bars summed over the schedulable nodes that include selects.
func resourceBars(list []nodes.Node, include func(*nodes.Node) bool) []bar {
	var bars []bar
	for _, name := range []string{"cpu", "memory"} {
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

func parseQuantityOrZero(text string) resource.Quantity {
	found, err := resource.ParseQuantity(text)
	if err != nil {
		return resource.Quantity{}
	}
	return found
}

type classesView struct {
	Classes []class
	Notes   []string
	links
	Map zones
}

func queryClasses(*http.Request) (query, error) {
	return query{Request: newRequest("classes", classes.Run, classes.Options{})}, nil
}

func fillClasses(req *viewRequest, q query) (any, error) {
	found, err := read[classes.Report](req, q)
	if err != nil {
		return nil, err
	}
	v := &classesView{Notes: slices.Clone(found.Notes), links: links{req.URL}}
	all, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		v.Notes = append(v.Notes, "Could not determine the capacity of the classes: "+err.Error())
	}
	for _, c := range found.Classes {
		bars := resourceBars(all.Nodes, func(n *nodes.Node) bool { return slices.Contains(n.Classes, c.Name) })
		v.Classes = append(v.Classes, class{Class: c, Bars: bars})
	}
	v.Map = zoneMap(all.Nodes, func(n *nodes.Node) bool { return len(n.Classes) > 0 })
	return v, nil
}

type classView struct {
	class
	pages
	Map      zones
	Running  []releases.Release
	Problems []string
}

func queryClass(r *http.Request) (query, error) {
	return query{Request: newRequest("classes", classes.Describe, classes.DescribeOptions{Name: r.PathValue("name")})}, nil
}

func fillClass(req *viewRequest, q query) (any, error) {
	found, err := read[classes.Detail](req, q)
	if err != nil {
		return nil, err
	}
	v := &classView{class: class{Class: found.Class}, Problems: slices.Clone(found.Notes)}
	all, err := read[nodes.Report](req, nodesQuery())
	if err != nil {
		v.Problems = append(v.Problems, "Could not read the nodes of this class: "+err.Error())
	}
	is := func(n *nodes.Node) bool { return slices.Contains(n.Classes, found.Name) }
	v.Bars, v.Map = resourceBars(all.Nodes, is), zoneMap(all.Nodes, is)
	running, err := read[releases.Report](req, releasesQuery("", releases.Filter{Class: found.Name}))
	if err != nil {
		v.Problems = append(v.Problems, "Could not read the releases in this class: "+err.Error())
	}
	v.Problems = append(v.Problems, running.Notes...)
	v.Running, v.pages = paginate(req, running.Releases)
	return v, nil
}
