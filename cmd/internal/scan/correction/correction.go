// Package correction names the lines that a proposed change drops or misspells, such as a toleration of a class. It also
// names a spread that the change adds to a class, and that its nodes cannot satisfy.
//
// A correction is the first fix of such a change, because the author has probably overlooked the line. Any other harmful
// change has no correction: its author knows how to give up, so its first fix is the step that makes it work.
package correction

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Kind identifies an edit of a change.
type Kind int

// The kinds. The table below says what the names of each stand for.
const (
	KeepSelector Kind = iota
	KeepToleration
	KeepGrant
	KeepAllowed
	KeepTaint
	KeepLabel
	KeepDefault
	KeepNamedClass
	RelaxSpread
)

var kinds = map[Kind]struct {
	format        string   // its first argument is the names of a step, and its second the subject
	editsWorkload bool     // it needs no admin
	repeats       fix.Kind // a fix of this kind would only repeat the step
}{
	KeepSelector:   {format: "keep the selector %[1]s in class %[2]q"},
	KeepToleration: {format: "keep the toleration of %[1]s in class %[2]q", repeats: fix.TolerateInClass},
	KeepGrant:      {format: "keep %[1]s in spec.exclusive.namespaces of class %[2]q", repeats: fix.GrantClass},
	KeepAllowed:    {format: "keep %[2]q among the allowed classes of namespace %[1]s", repeats: fix.AllowClass},
	KeepTaint:      {format: "keep the taint %[2]s on node %[1]s"},
	KeepLabel:      {format: "keep the label %[2]s on node %[1]s"},
	KeepDefault:    {format: "keep %[2]q as the default class for namespace %[1]s"},
	KeepNamedClass: {format: "keep %[1]s in class %[2]q", editsWorkload: true, repeats: fix.NameClass},
	RelaxSpread:    {format: "set whenUnsatisfiable of the spread over %[1]s to ScheduleAnyway, without minDomains, in class %[2]q"},
}

// maxNames limits the names in the text of one step.
const maxNames = 8

// Correction is a list of edits to a change. The zero value has none.
type Correction struct{ steps []step }

type step struct {
	kind    Kind
	subject string // what the names have in common, usually a class
	names   sets.Set[string]
}

// AddFor adds names to the step with a kind and a subject.
func (c *Correction) AddFor(kind Kind, subject string, names ...string) {
	if at := slices.IndexFunc(c.steps, func(s step) bool { return s.kind == kind && s.subject == subject }); at >= 0 {
		c.steps[at].names.Insert(names...)
		return
	}
	c.steps = append(c.steps, step{kind, subject, sets.New(names...)})
}

// Merge adds the steps of another Correction.
func (c *Correction) Merge(other Correction) {
	for _, s := range other.steps {
		c.AddFor(s.kind, s.subject, s.names.UnsortedList()...)
	}
}

// Key is the same for corrections that differ only in their names.
func (c *Correction) Key() (key string) {
	for _, s := range c.steps {
		key += fmt.Sprintf("%d%q", s.kind, s.subject)
	}
	return key
}

// IsEmpty reports whether the Correction has no step.
func (c *Correction) IsEmpty() bool { return len(c.steps) == 0 }

// Has reports whether a step of a kind has all the names.
func (c *Correction) Has(kind Kind, names ...string) bool {
	return slices.ContainsFunc(c.steps, func(s step) bool { return s.kind == kind && s.names.HasAll(names...) })
}

// Fix returns the Correction as text.
func (c *Correction) Fix() fix.Fix {
	var texts []string
	actor := fix.User
	for _, s := range c.steps {
		kind, names := kinds[s.kind], sets.List(s.names)
		if !kind.editsWorkload {
			actor = fix.Admin
		}
		texts = append(texts, fmt.Sprintf(kind.format, bounded.JoinTruncated(names, maxNames, len(names)), s.subject))
	}
	return fix.Fix{Kind: fix.CorrectChange, Actor: actor, Text: strings.Join(texts, ", and ")}
}
