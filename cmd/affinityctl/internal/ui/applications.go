package ui

import (
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/releases"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file builds the web UI pages that list applications and show one application.

// verdictLabels maps verdicts to their text in the UI.
var verdictLabels = map[string]string{"NotGoverned": "not governed", "Allowed": "allowed", "Warned": "warned", "Denied": "denied", "Unknown": "unknown"}

// releaseChip returns the chip for a release's verdict, or for a class that it has not received.
func releaseChip(r *releases.Release) chip {
	if r.Underived != "" && r.Verdict != "Denied" {
		return chip{"warned", "class not received"}
	}
	if r.Verdict == "" {
		return chip{"", "no Pod found"}
	}
	return verdictChip(string(r.Verdict), r.Spared > 0)
}

// verdictChip returns the chip for a verdict. An object that is allowed despite a violation gets a
// warning colour instead of green.
func verdictChip(name string, spared bool) chip {
	if name == "Allowed" && spared {
		return chip{"warned", "allowed with violations"}
	}
	kinds := map[string]string{"Allowed": "kept", "Warned": "warned", "Denied": "denied", "Unknown": "denied"}
	return chip{kinds[name], verdictLabels[name]}
}

// partChip shows the verdict on a Pod or Pod template.
func partChip(p *releases.Part) chip {
	return standChip(audit.Stand{Verdict: p.Verdict, Reason: p.Reason, Message: p.Message})
}

type applicationsView struct {
	releases.Report
	pages
	Classes  []string
	Verdicts map[string]string
}

// releasesQuery lists the releases of a namespace, or with "" of all, that match filter.
func releasesQuery(namespace string, filter releases.Filter) query {
	q := query{Request: newRequest("releases", releases.Run, releases.Options{})}
	q.Namespace = namespace
	return withFilter(q, (*releases.Report).Filter, filter)
}

func queryApplications(r *http.Request) (query, error) {
	filter := releases.Filter{Class: r.FormValue("class"), Verdict: r.FormValue("verdict"), Node: r.FormValue("node")}
	return releasesQuery(strings.TrimSpace(r.FormValue("namespace")), filter), nil
}

func fillApplications(req *viewRequest, q query) (any, error) {
	found, err := read[releases.Report](req, q)
	if err != nil {
		return nil, err
	}
	whole, err := read[releases.Report](req, query{Request: q.Request})
	if err != nil {
		return nil, err
	}
	v := applicationsView{Report: found, Verdicts: verdictLabels}
	v.Releases, v.pages = paginate(req, found.Releases)
	classes := map[string]bool{}
	for _, r := range whole.Releases {
		classes[r.Class] = r.Class != ""
	}
	maps.DeleteFunc(classes, func(_ string, is bool) bool { return !is })
	v.Classes = slices.Sorted(maps.Keys(classes))
	return &v, nil
}

type applicationView struct {
	pages
	releases.Release
	Notes    []string
	Graph    graph
	Findings []messageGroup
	Denial   *denials.Denial // the most recent one
}

// messageGroup is a message with the Pods and templates that it applies to.
type messageGroup struct {
	Message string
	State   chip
	Objects []string
}

// ObjectNames lists the first of the group's objects.
func (s *messageGroup) ObjectNames() string { return output.Some(s.Objects, maxGraphRows) }

func groupMessages(parts []releases.Part) []messageGroup {
	var all []messageGroup
	for i := range parts {
		p := &parts[i]
		if p.Message == "" {
			continue
		}
		at := slices.IndexFunc(all, func(s messageGroup) bool { return s.Message == p.Message })
		if at < 0 && len(all) < pageSize { // the table still shows the verdict of every part
			at, all = len(all), append(all, messageGroup{Message: p.Message, State: partChip(p)})
		}
		if at >= 0 {
			all[at].Objects = append(all[at].Objects, p.Object.Kind+" "+p.Object.Name)
		}
	}
	return all
}

func queryApplication(r *http.Request) (query, error) {
	q := query{Request: newRequest("releases", releases.Run, releases.Options{Name: r.PathValue("name")})}
	q.Namespace = r.PathValue("namespace")
	return q, nil
}

func fillApplication(req *viewRequest, q query) (any, error) {
	found, err := read[releases.Report](req, q)
	if err != nil {
		return nil, err
	}
	v := applicationView{Notes: slices.Clone(found.Notes)}
	if len(found.Releases) > 0 {
		v.Release = found.Releases[0]
	}
	v.Graph, v.Findings = lineageGraph(v.Parts), groupMessages(v.Parts)
	v.Parts, v.pages = paginate(req, v.Parts)
	recent, err := read[denials.Report](req, denialsQuery(v.Namespace))
	v.Notes = append(v.Notes, recent.Notes...)
	if at := slices.IndexFunc(recent.Denials, func(d denials.Denial) bool { return d.Release == v.Name }); at >= 0 {
		v.Denial = &recent.Denials[at]
	} else if err != nil {
		v.Notes = append(v.Notes, "Could not read recent denials: "+err.Error())
	}
	return &v, nil
}
