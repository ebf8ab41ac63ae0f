package ui

import (
	"net/http"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
)

// This file builds the web UI page that lists recent denials.

type denialsView struct {
	denials.Report
	pages
}

// denialsQuery lists the denials of a namespace, or with "" of all.
func denialsQuery(namespace string) query {
	q := query{Request: newRequest("denials", denials.Run, denials.Options{})}
	q.Namespace = namespace
	return q
}

func queryDenials(r *http.Request) (query, error) {
	return denialsQuery(strings.TrimSpace(r.FormValue("namespace"))), nil
}

func fillDenials(req *viewRequest, q query) (any, error) {
	found, err := read[denials.Report](req, q)
	v := &denialsView{Report: found}
	v.Denials, v.pages = paginate(req, found.Denials)
	return v, err
}
