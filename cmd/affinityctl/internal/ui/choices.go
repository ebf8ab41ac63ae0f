package ui

import "k8s.io/apimachinery/pkg/util/sets"

// This file provides the options of the forms. They do not come from the report of a page, so a form keeps them
// after its query has failed.

// withSelected returns the sorted choices, with the submitted value of a field.
func (req *viewRequest) withSelected(field string, choices []string) []string {
	return sets.List(sets.New(choices...).Insert(req.FormValue(field)).Delete(""))
}

func (req *viewRequest) classChoices() []string { return req.withSelected("class", req.access.Classes) }

func (req *viewRequest) taintChoices() []string {
	all, _ := readNodes(req) // the page reports the error
	var taints []string
	for i := range all {
		taints = append(taints, all[i].Taints...)
	}
	return req.withSelected("taint", taints)
}

// nodeChoices returns suggestions. The user can type any other name.
func (req *viewRequest) nodeChoices() (names []string) {
	all, _ := readNodes(req) // the page reports the error
	for i := range min(len(all), maxTiles) {
		names = append(names, all[i].Name)
	}
	return names
}
