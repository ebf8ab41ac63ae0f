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

// class is an AffinityClass with the resources of its schedulable nodes.
type class struct {
	classes.Class
	Room []bar
}

// Words are its selector as a person says it, a line for each of its terms.
func (c *class) Words() []string {
	var all, selector []string
	for _, key := range sortedKeys(c.Selector) {
		selector = append(selector, key+" is "+c.Selector[key])
	}
	for _, term := range c.Terms {
		said := slices.Clone(selector)
		for _, e := range term.MatchExpressions {
			said = append(said, expression(e.Key, string(e.Operator), e.Values))
		}
		for _, e := range term.MatchFields {
			said = append(said, expression(e.Key, string(e.Operator), e.Values))
		}
		all = append(all, strings.Join(said, " and "))
	}
	if len(all) == 0 && len(selector) > 0 {
		all = []string{strings.Join(selector, " and ")}
	}
	return all
}

func expression(key, operator string, values []string) string {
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

// Example is what a Pod may have in its spec to keep the class.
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

// resourceBars sums what nodes have that take Pods.
func resourceBars(list []nodes.Node, has func(*nodes.Node) bool) []bar {
	var bars []bar
	for _, name := range []string{"cpu", "memory"} {
		var used, all resource.Quantity
		for i := range list {
			n := &list[i]
			if n.Usage == nil || !n.Schedulable || !has(n) {
				continue
			}
			used.Add(quantity(n.Usage.Requested[name]))
			all.Add(quantity(n.Usage.Allocatable[name]))
		}
		if !all.IsZero() {
			bars = append(bars, newBar(name, used.String(), all.String()))
		}
	}
	return bars
}

func quantity(text string) resource.Quantity {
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

func fillClasses(l *viewRequest, q query) (any, error) {
	found, err := read[classes.Report](l, q)
	if err != nil {
		return nil, err
	}
	v := &classesView{Notes: slices.Clone(found.Notes), links: links{l.URL}}
	all, err := read[nodes.Report](l, nodesQuery())
	if err != nil {
		v.Notes = append(v.Notes, "Could not determine the capacity of the classes: "+err.Error())
	}
	for _, c := range found.Classes {
		bars := resourceBars(all.Nodes, func(n *nodes.Node) bool { return slices.Contains(n.Classes, c.Name) })
		v.Classes = append(v.Classes, class{Class: c, Room: bars})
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

func fillClass(l *viewRequest, q query) (any, error) {
	found, err := read[classes.Detail](l, q)
	if err != nil {
		return nil, err
	}
	v := &classView{class: class{Class: found.Class}, Problems: slices.Clone(found.Notes)}
	all, err := read[nodes.Report](l, nodesQuery())
	if err != nil {
		v.Problems = append(v.Problems, "Could not read the nodes of this class: "+err.Error())
	}
	is := func(n *nodes.Node) bool { return slices.Contains(n.Classes, found.Name) }
	v.Room, v.Map = resourceBars(all.Nodes, is), zoneMap(all.Nodes, is)
	running, err := read[releases.Report](l, releasesQuery("", releases.Filter{Class: found.Name}))
	if err != nil {
		v.Problems = append(v.Problems, "Could not read the releases in this class: "+err.Error())
	}
	v.Problems = append(v.Problems, running.Notes...)
	v.Running, v.pages = paged(l, running.Releases)
	return v, nil
}
