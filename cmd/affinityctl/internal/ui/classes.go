package ui

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file builds the pages about AffinityClasses from the reports of "affinityctl classes".

type classesView struct {
	links
	output.Listing // with a row for each of the Classes
	Classes        []describe.Class
	Map            zones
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
	found.Classes = searchRows(req, found.Classes, func(c *describe.Class) string { return c.Name })

	all, notes := readNodes(req)
	v := &classesView{links: req.links(), Listing: found.Listing().Narrow(), Classes: found.Classes}
	v.Notes = slices.Concat(v.Notes, notes)
	v.Map = zoneMap(all, func(n *nodes.Node) bool { return len(n.Classes) > 0 })
	return v, nil
}

type classView struct {
	*classes.Detail
	pages
	Summary  string
	Problems []string
	Users    []classUser
	Map      zones
}

// classUser is a workload that the report of a class names.
type classUser struct {
	scan.ClassUser
	How string // how it uses the class
}

func queryClass(req *viewRequest) (query, error) {
	namespace := req.namespace()
	options := classes.DescribeOptions{Options: classes.Options{ForNamespace: namespace != ""}, Name: req.PathValue("name")}
	return queryIn(namespace, newRequest("classes", classes.Describe, options)), nil
}

func fillClass(req *viewRequest, q query) (any, error) {
	found, err := read[classes.Detail](req, q)
	if err != nil {
		return nil, err
	}

	all, notes := readNodes(req)
	v := &classView{Detail: &found, Summary: found.Listing().Summary, Problems: slices.Concat(found.Notes, notes)}
	v.Map = zoneMap(all, func(n *nodes.Node) bool { return slices.Contains(n.Classes, found.Name) })

	listed := sets.New[inventory.Object]()
	add := func(how string, users ...scan.ClassUser) {
		for _, user := range users {
			listed.Insert(user.Object)
			v.Users = append(v.Users, classUser{user, how})
		}
	}
	if found.Usage != nil {
		add("requires it", found.Usage.Workloads...)
		add("prefers it as a default", found.Usage.Preferring...)
	}
	for _, h := range found.ByHand {
		if !listed.Has(h.Object) {
			add("selects its nodes by hand", scan.ClassUser{Object: h.Object, Readable: h.Readable})
		}
	}
	v.Users, v.pages = paginate(req, v.Users)
	return v, nil
}
