package ui

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// releaseList is what the page reads of affinityctl releases.
type releaseList struct {
	Releases []release
	Notes    []string
}

type release struct {
	Namespace, Name, Application, Class, Source, Underived, Verdict string
	Pods, Denied, Warned, Spared, Unknown, Outside                  int
	Parts                                                           []part
}

type part struct {
	Object                             object
	Path, Node, Class, Verdict, Reason string
	Outside                            bool
	Message                            string
	Lineage                            struct {
		Outcome, Why string
		Branches     []branch
	}
}

type branch struct {
	Release string
	Hops    []hop
}

type object struct{ Kind, Namespace, Name string }

type hop struct {
	object
	Via   string
	Found bool
}

// words are what people call the verdicts.
var words = map[string]string{"NotGoverned": "not governed", "Allowed": "kept", "Warned": "warned", "Denied": "denied", "Unknown": "not known"}

// State is a verdict as people call it, and a release that lacks its class.
func (r *release) State() chip {
	if r.Underived != "" && r.Verdict != "Denied" {
		return chip{"warned", "not derived"}
	}
	if r.Verdict == "" {
		return chip{"", "no Pod found"}
	}
	return verdict(r.Verdict, r.Spared > 0)
}

// verdict is green only of what keeps its class: not of what is let in although it does not.
func verdict(name string, spared bool) chip {
	if name == "Allowed" && spared {
		return chip{"warned", "let through"}
	}
	kinds := map[string]string{"Allowed": "kept", "Warned": "warned", "Denied": "denied", "Unknown": "denied"}
	return chip{kinds[name], words[name]}
}

// State is the verdict on the part.
func (p *part) State() chip {
	return (&stand{Verdict: p.Verdict, Reason: p.Reason, Message: p.Message}).State()
}

type applicationsView struct {
	releaseList
	pages
	Classes  []string
	Verdicts map[string]string
}

func fillApplications(l *look, q question) (any, error) {
	found, err := read[releaseList](l, q)
	if err != nil {
		return nil, err
	}
	whole, err := read[struct{ Releases []struct{ Class string } }](l, question{verb: q.verb})
	if err != nil {
		return nil, err
	}
	v := applicationsView{releaseList: found, Verdicts: words}
	v.Releases, v.pages = paged(l, found.Releases)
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
	release
	Notes  []string
	Graph  graph
	Said   []said
	Denial *denial // its last
}

// said is a message, and the parts that it is about.
type said struct {
	Message string
	State   chip
	Objects []string
}

// Whom names the first of them.
func (s *said) Whom() string { return output.Some(s.Objects, mostDrawn) }

func messages(parts []part) []said {
	var all []said
	for i := range parts {
		p := &parts[i]
		if p.Message == "" {
			continue
		}
		at := slices.IndexFunc(all, func(s said) bool { return s.Message == p.Message })
		if at < 0 && len(all) < rowsOfPage { // the table has the state of each
			at, all = len(all), append(all, said{Message: p.Message, State: p.State()})
		}
		if at >= 0 {
			all[at].Objects = append(all[at].Objects, p.Object.Kind+" "+p.Object.Name)
		}
	}
	return all
}

func fillApplication(l *look, q question) (any, error) {
	found, err := read[releaseList](l, q)
	if err != nil {
		return nil, err
	}
	v := applicationView{Notes: found.Notes}
	if len(found.Releases) > 0 {
		v.release = found.Releases[0]
	}
	v.Graph, v.Said = lineageOf(v.Parts), messages(v.Parts)
	v.Parts, v.pages = paged(l, v.Parts)
	denials, err := read[denialList](l, question{verb: []string{"denials", "--namespace=" + v.Namespace}})
	v.Notes = append(v.Notes, denials.Notes...)
	if at := slices.IndexFunc(denials.Denials, func(d denial) bool { return d.Release == v.Name }); at >= 0 {
		v.Denial = &denials.Denials[at]
	} else if err != nil {
		v.Notes = append(v.Notes, "What was refused lately is not known: "+err.Error())
	}
	return &v, nil
}
