package output

import "github.com/cozystack/affinityclass/webhook/fix"

// This file defines the wording of a report. A report words each result once, as an Entry or a Label with a Severity.
// Its Text method lays those out for a terminal, and the web UI lays them out as a page. Neither adds a result,
// because a second wording drifts away from the first.

// Severity says how bad a result is. The web UI shows it as a colour.
type Severity int

// The severities, from the worst.
const (
	Blocking  Severity = iota
	Uncertain          // a warning, or a result that could not be determined
	Harmless           // needs no action, but does not show that all is well
	Safe               // everything was evaluated, and nothing is wrong
)

// Label is a result in a few words, or in one sentence.
type Label struct {
	Severity Severity
	Text     string
}

// Answer is all that a report says, with the most important entry first.
type Answer struct {
	Headline Label
	Entries  []Entry
	Notes    []Note
	Closing  []Entry // follows the Notes
}

// Entry is the result for some objects, or one step of a plan. Every field is optional.
type Entry struct {
	Severity  Severity
	Heading   string
	Obstacles []Obstacle
	Lines     []string
	Fixes     []fix.Fix
	Members   []Member // takes the place of Fixes for several objects
	Option    Note     // another way to run the command that avoids the problem

	Statements []Statement // take the place of Lines and Fixes if those alternate

	Header []string // of a table below the text
	Rows   []Row

	// A terminal omits these two fields, and the web UI adds them as a list and as links.
	Objects []string // one line for each object, if the text only counts some
	Nodes   []string // the nodes that the text names
}

// IsFault reports whether the entry is about a problem, a warning or an unknown result.
func (e Entry) IsFault() bool { return e.Severity < Harmless }
