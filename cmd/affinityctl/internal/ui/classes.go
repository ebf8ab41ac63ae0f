package ui

import (
	"encoding/json"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/yaml"
)

// classList is what the page reads of affinityctl classes.
type classList struct {
	Classes []class
	Notes   []string
}

type class struct {
	Name, Description, EnforcementAction, Invalid string
	NodeSelector                                  map[string]string
	NodeSelectorTerms                             json.RawMessage
	Nodes, Releases, Tenants                      []string

	Room []bar // of its nodes that take Pods
}

// Words are its selector as a person says it, a line for each of its terms.
func (c *class) Words() []string {
	var terms []struct {
		MatchExpressions, MatchFields []struct {
			Key, Operator string
			Values        []string
		}
	}
	if len(c.NodeSelectorTerms) > 0 {
		_ = json.Unmarshal(c.NodeSelectorTerms, &terms) // which the verb wrote
	}
	var all, selector []string
	for _, key := range sorted(c.NodeSelector) {
		selector = append(selector, key+" is "+c.NodeSelector[key])
	}
	for _, term := range terms {
		said := slices.Clone(selector)
		for _, e := range append(term.MatchExpressions, term.MatchFields...) {
			said = append(said, expression(e.Key, e.Operator, e.Values))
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
	if len(c.NodeSelector) > 0 {
		spec["nodeSelector"] = c.NodeSelector
	}
	if len(c.NodeSelectorTerms) > 0 {
		spec["affinity"] = map[string]any{"nodeAffinity": map[string]any{
			"requiredDuringSchedulingIgnoredDuringExecution": map[string]any{"nodeSelectorTerms": c.NodeSelectorTerms}}}
	}
	text, err := yaml.Marshal(spec)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// room sums what nodes have that take Pods.
func room(nodes []node, has func(*node) bool) []bar {
	var bars []bar
	for _, name := range []string{"cpu", "memory"} {
		var used, all resource.Quantity
		for i := range nodes {
			n := &nodes[i]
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
	classList
	links
	Map zones
}

func fillClasses(l *look, q question) (any, error) {
	found, err := read[classList](l, q)
	if err != nil {
		return nil, err
	}
	v := &classesView{classList: found, links: links{l.URL}}
	nodes, err := read[nodeList](l, views[0].question)
	if err != nil {
		v.Notes = append(v.Notes, "How much room the classes have is not known: "+err.Error())
	}
	for i := range v.Classes {
		c := &v.Classes[i]
		c.Room = room(nodes.Nodes, func(n *node) bool { return slices.Contains(n.Classes, c.Name) })
	}
	v.Map = mapOf(nodes.Nodes, func(n *node) bool { return len(n.Classes) > 0 })
	return v, nil
}

type classView struct {
	class
	pages
	Map      zones
	Running  []release
	Problems []string
}

func fillClass(l *look, q question) (any, error) {
	found, err := read[struct {
		class
		Notes []string
	}](l, q)
	if err != nil {
		return nil, err
	}
	v := &classView{class: found.class, Problems: found.Notes}
	nodes, err := read[nodeList](l, views[0].question)
	if err != nil {
		v.Problems = append(v.Problems, "Its nodes are not known: "+err.Error())
	}
	is := func(n *node) bool { return slices.Contains(n.Classes, found.Name) }
	v.Room, v.Map = room(nodes.Nodes, is), mapOf(nodes.Nodes, is)
	running, err := read[releaseList](l, question{verb: []string{"releases"}, choice: map[string]string{"class": found.Name}})
	if err != nil {
		v.Problems = append(v.Problems, "What runs in it is not known: "+err.Error())
	}
	v.Problems = append(v.Problems, running.Notes...)
	v.Running, v.pages = paged(l, running.Releases)
	return v, nil
}
