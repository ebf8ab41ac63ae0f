// Package correction describes the edits that make a proposed change harmless.
// A correction keeps what a workload, class or namespace has today, so it can undo a restriction that the author
// intended.
package correction

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// Kind identifies an edit of a change.
type Kind int

// The kinds. The table below says what the names of each stand for.
const (
	KeepClass Kind = iota
	KeepClassSpec
	SkipClass
	KeepSelector
	KeepToleration
	KeepGrant
	KeepAllowed
	KeepUnrestricted
	KeepTaint
	KeepClassAndNodes
	SkipReservation
	skipChange
	KeepDefault
	SkipDefault
	KeepClusterDefault
	KeepSettings
	KeepExemption
	KeepNode
	KeepNodeSpec
	KeepNamedClass
	SkipNamedClass
	KeepConstraints
	KeepLabel
	SkipTaint
)

var kinds = map[Kind]struct {
	format        string   // its first argument is the names of a step, and its second the subject
	namesClasses  bool     // the names are quoted
	editsWorkload bool     // it needs no admin
	repeats       fix.Kind // a fix of this kind would only repeat the step
}{
	KeepClass:          {format: "keep class %[1]s", namesClasses: true, repeats: fix.CreateClass},
	KeepClassSpec:      {format: "do not change class %[1]s", namesClasses: true, repeats: fix.TolerateInClass},
	SkipClass:          {format: "do not create class %[1]s", namesClasses: true},
	KeepSelector:       {format: "keep the selector %[1]s in class %[2]q"},
	KeepToleration:     {format: "keep the toleration of %[1]s in class %[2]q", repeats: fix.TolerateInClass},
	KeepGrant:          {format: "keep %[1]s in spec.exclusive.namespaces of class %[2]q", repeats: fix.GrantClass},
	KeepAllowed:        {format: "keep %[2]q among the allowed classes of namespace %[1]s", repeats: fix.AllowClass},
	KeepUnrestricted:   {format: "do not restrict namespace %[1]s yet"},
	KeepTaint:          {format: "keep the taint %[2]s on node %[1]s"},
	SkipTaint:          {format: "do not add the taint %[2]s to node %[1]s"},
	KeepLabel:          {format: "keep the label %[2]s on node %[1]s"},
	KeepClassAndNodes:  {format: "do not change class %[1]s or its nodes", namesClasses: true},
	SkipReservation:    {format: "do not reserve node %[1]s for class %[2]q yet"},
	skipChange:         {format: "do not apply %[1]s as it is", editsWorkload: true},
	KeepDefault:        {format: "keep %[2]q as the default class for namespace %[1]s"},
	SkipDefault:        {format: "do not set a default class for namespace %[1]s"},
	KeepClusterDefault: {format: "do not change which class has the annotation %[1]s"},
	KeepSettings:       {format: "do not change the settings of namespace %[1]s yet"},
	KeepExemption:      {format: "keep AffinityExemption %[1]s as it is", repeats: fix.Exempt},
	KeepNode:           {format: "keep node %[1]s"},
	KeepNodeSpec:       {format: "do not change node %[1]s", repeats: fix.Uncordon},
	KeepNamedClass:     {format: "keep %[1]s in class %[2]q", editsWorkload: true},
	SkipNamedClass:     {format: "do not name class %[2]q for %[1]s", editsWorkload: true},
	KeepConstraints:    {format: "keep the tolerations and node constraints of %[1]s", editsWorkload: true},
}

// maxNames limits the names in the text of one step.
const maxNames = 8

// Correction is a list of edits to a change. The zero value has none.
type Correction struct{ steps []step }

type step struct {
	kind    Kind
	subject string // what the names have in common, usually a class; empty for most kinds
	names   sets.Set[string]
}

// Add adds names to the step of a kind that has no subject.
func (c *Correction) Add(kind Kind, names ...string) { c.AddFor(kind, "", names...) }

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
		if kind.namesClasses {
			for i := range names {
				names[i] = strconv.Quote(names[i])
			}
		}
		if !kind.editsWorkload {
			actor = fix.Admin
		}
		texts = append(texts, fmt.Sprintf(kind.format, bounded.JoinTruncated(names, maxNames, len(names)), s.subject))
	}
	return fix.Fix{Kind: fix.CorrectChange, Actor: actor, Text: strings.Join(texts, ", and ")}
}
