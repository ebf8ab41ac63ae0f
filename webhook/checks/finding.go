package checks

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// Finding is a fault of a class or a namespace.
type Finding struct {
	Subject  Subject
	Reason   string
	Severity Severity
	// Problem continues a sentence that starts with the Subject, as in "has no nodes".
	Problem string
	Fixes   []fix.Fix // the best one first
	Class   string    // the class that it is about, if any

	isClause bool // Problem has a grammatical subject of its own
}

// Subject identifies the object of a Finding.
type Subject struct{ Kind, Name string }

// The kinds of a Subject.
const (
	KindClass     = "AffinityClass"
	KindNamespace = "Namespace"
)

// Severity says how much attention a Finding needs. It has the same values as the severity in a scan.
type Severity string

// The severities.
const (
	Note    Severity = "note"
	Warning Severity = "warning" // it works, but may not do what was intended
	Problem Severity = "problem" // Pods cannot run, or can run where they must not
)

// NewClassFinding returns a Finding about a class.
func NewClassFinding(class string, severity Severity, reason, problem string, fixes ...fix.Fix) Finding {
	return Finding{Subject: Subject{KindClass, class}, Class: class, Severity: severity, Reason: reason, Problem: problem, Fixes: fix.Order(fixes)}
}

func (c *Class) finding(severity Severity, reason, problem string, fixes ...fix.Fix) Finding {
	return NewClassFinding(c.Object.Name, severity, reason, problem, fixes...)
}

func (n *Namespace) finding(severity Severity, reason, problem string, fixes ...fix.Fix) Finding {
	return Finding{Subject: Subject{KindNamespace, n.Name}, Severity: severity, Reason: reason, Problem: problem, Fixes: fix.Order(fixes)}
}

func (f Finding) aboutClass(class string) Finding {
	f.Class = class
	return f
}

func (f Finding) asClause() Finding {
	f.isClause = true
	return f
}

// Message returns the sentence for a report, which prints the fixes separately.
func (f Finding) Message() string {
	subject := "class " + f.Subject.Name
	if f.Subject.Kind == KindNamespace {
		subject = "namespace " + f.Subject.Name
	}

	if f.isClause {
		return subject + ": " + f.Problem
	}
	return subject + " " + f.Problem
}

// Warning returns the problem and its best fix as an admission warning.
func (f Finding) Warning() string {
	text := f.Subject.Kind + " " + f.Subject.Name + ": "
	if !f.isClause {
		text += "it "
	}
	text += f.Problem

	if len(f.Fixes) > 0 {
		text += "; " + f.Fixes[0].Line()
	}
	return message.Clip(message.Printable(text))
}

func correct(text string) fix.Fix { return fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: text} }
