package ui

import (
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file prepares the wording of a report for the templates in answer.html. A page words no result itself, so that
// it cannot disagree with its command.

// colours holds the CSS class of each severity. Harmless has no colour.
var colours = map[output.Severity]string{output.Blocking: "denied", output.Uncertain: "warned", output.Safe: "kept"}

// answerView is one page of the answer to a form. Without a Headline, the form is empty.
type answerView struct {
	output.Answer
	pages
	Subject string // what was evaluated, if the Headline does not say so
}

func newAnswerView(req *viewRequest, subject string, answer output.Answer) answerView {
	v := answerView{Answer: answer, Subject: subject}
	v.Entries, v.pages = paginate(req, answer.Entries)
	return v
}

// action is a link that applies the option that a note recommends.
type action struct{ Text, Link string }

// actionFor returns the link for a note's option, or nil if no form has that option.
func (req *viewRequest) actionFor(note output.Note) *action {
	page := req.links()
	switch {
	case note.Flag == "--replicas":
		return &action{"Set the replicas to " + note.Value, page.With("replicas", note.Value)}
	case note.Flag == "--rolling":
		return &action{"Plan a rolling maintenance", page.With("rolling", "yes")}
	case note.Flag == "--whole-node":
		return &action{"Reserve a whole node", page.With("whole-node", "yes")}
	case note.Flag == "--priority-class":
		return &action{"Choose a PriorityClass", "#priority-class"}
	case note.Flag == "--maintenance-taint": // only the user knows whether that is true, so the link does not apply it
		return &action{"Name the taint", "#maintenance-taint"}
	case note.Flag == "-n" && note.Value != "":
		return &action{"Use namespace " + note.Value, page.With("placeholder-namespace", note.Value)}
	case note.Flag == "-n":
		return &action{"Choose a namespace", "#placeholder-namespace"}
	}
	return nil
}

// capitalize converts the first letter of one of our own words to upper case.
func capitalize(word string) string { return strings.ToUpper(word[:1]) + word[1:] }
