package fix

import (
	"encoding/json"
	"slices"
	"strings"
)

// Wording has the parts of a fix that surround its Text. Code that learns more about a fix sets one of these fields, and
// never edits the Text. Sentence joins them in the order in which they are listed.
type Wording struct {
	// Condition is what only a person can decide, such as "if it can run elsewhere". A fix has at most one.
	Condition string
	// Before is a step that must come first, such as "apply the change".
	Before string
	// Preposition is set if the Text continues with the Object, as "on" does in "set the annotation on Deployment web".
	Preposition string
	// IsShared is true if the fix stands for several workloads, so that it does not name its Object.
	IsShared bool
	// Source says where to make the change if a tool would revert a direct edit, such as ", through its Helm chart".
	Source string
	// Also is a second edit that the first needs.
	Also string
	// Then is the step that brings the change to the existing Pods, such as "delete the Pending Pods".
	Then string
	// Remark follows the steps, such as "check the effect first".
	Remark string
	// Risk is what the change would cost, such as "this restarts its Pods". A report prints it on a line of its own.
	Risk string
}

// If returns the fix with a condition, such as "if it can run elsewhere". A fix that has one already keeps that.
func (f Fix) If(condition string) Fix {
	if f.Condition == "" {
		f.Condition = condition
	}
	return f
}

// WithRisk returns the fix with one more risk, which may be empty.
func (f Fix) WithRisk(risk string) Fix {
	f.Risk = Clauses(f.Risk, risk)
	return f
}

// Clauses joins the clauses that are not empty with semicolons.
func Clauses(all ...string) string { return join("; ", all...) }

func join(separator string, parts ...string) string {
	return strings.Join(slices.DeleteFunc(slices.Clone(parts), func(part string) bool { return part == "" }), separator)
}

// edit returns the Text with its object and its source.
func (f Fix) edit() string {
	switch {
	case f.Preposition == "":
		return f.Text + f.Source
	case f.IsShared:
		return f.Text + " " + f.Preposition + " each of these workloads" + f.Source
	}
	return f.Text + " " + f.Preposition + " " + f.Object.Kind + " " + f.Object.Name + f.Source
}

// Sentence returns what to do, without the Risk.
func (f Fix) Sentence() string {
	steps := join(", and ", f.edit(), f.Also, f.Then)
	if f.Before != "" {
		steps = f.Before + " first, and only then " + steps
	}
	return Clauses(join(", ", f.Condition, steps), f.Remark)
}

// Line returns the Sentence and the Risk, for a message of one line.
func (f Fix) Line() string { return Clauses(f.Sentence(), f.Risk) }

// Addressee returns "as an admin, " if the change needs one, and otherwise "". The reader may or may not be an admin.
func (f Fix) Addressee() string {
	if f.Actor == Admin {
		return "as an admin, "
	}
	return ""
}

// Instruction returns the Line after the Addressee.
func (f Fix) Instruction() string { return f.Addressee() + f.Line() }

// String returns the fix on one line. The command comes last, so that it can be copied.
func (f Fix) String() string { return join(": ", f.Instruction(), f.Command) }

// MarshalJSON writes the Line as the text, so that a program which prints it shows the condition and the risk too.
func (f Fix) MarshalJSON() ([]byte, error) {
	type plain Fix // it lacks this method
	f.Text = f.Line()
	return json.Marshal(plain(f))
}
