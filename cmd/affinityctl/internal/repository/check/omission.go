package check

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file describes why a part of the input was not evaluated.

// NotChecked means that `check` could not evaluate an object, chart or kustomization that may create Pods.
//
// It occurs only for files, because the server sees the Pods themselves.
//
// Fix: Supply the missing input. See docs/guides/ci.md#what-is-not-checked.
//
//reference:table affinityctl
const NotChecked review.Reason = "NotChecked"

// Cause classifies the results with the reason NotChecked.
type Cause string

// The causes. causeHeadings describes them.
const (
	MissingChart     Cause = "MissingChart"
	RemoteSource     Cause = "RemoteSource"
	ToolNotRun       Cause = "ToolNotRun"
	MissingObject    Cause = "MissingObject"
	MissingVariable  Cause = "MissingVariable"
	UnsupportedField Cause = "UnsupportedField"
	UnknownKind      Cause = "UnknownKind"
	InvalidInput     Cause = "InvalidInput"
	RenderFailed     Cause = "RenderFailed"
	UnusedChart      Cause = "UnusedChart"
	OutOfScope       Cause = "OutOfScope"
)

var causeHeadings = map[Cause]string{
	MissingChart:     "a chart is not available",
	RemoteSource:     "a source is not in the checked directory",
	ToolNotRun:       "another tool must generate the objects",
	MissingObject:    "an object is not in the input",
	MissingVariable:  "a variable has no value, or a value is encrypted",
	UnsupportedField: "a field is unknown or not supported",
	UnknownKind:      "the Pod templates of a kind are unknown",
	InvalidInput:     "a file or an object is invalid",
	RenderFailed:     "a chart or a kustomization does not render",
	UnusedChart:      "nothing in the input deploys a chart",
	OutOfScope:       "the flags do not cover the input",
}

// Omission says why an object was not evaluated, and how to supply what is missing.
type Omission struct {
	Cause  Cause
	Detail string
	// Fix is advice that is the same for many objects, so that the text format prints it once.
	Fix string
	// Commands are shell commands that produce the missing input.
	Commands []string
}

// Omit returns an Omission without Fix or Commands. Any advice belongs in the formatted detail.
func Omit(cause Cause, format string, values ...any) *Omission {
	return &Omission{Cause: cause, Detail: fmt.Sprintf(format, values...)}
}

func (o *Omission) Error() string {
	text := o.Detail
	if o.Fix != "" {
		text += "; " + o.Fix
	}
	if len(o.Commands) > 0 {
		text += ": " + strings.Join(o.Commands, " && ")
	}
	return text
}

// omissionsIn returns the omissions in an error tree. Any other error becomes one with the cause RenderFailed.
func omissionsIn(err error) (all []Omission) {
	if err == nil {
		return nil
	}
	if _, found := errors.AsType[*Omission](err); !found {
		oneLine := strings.Join(strings.Fields(err.Error()), " ")
		return []Omission{{Cause: RenderFailed, Detail: oneLine}}
	}

	// The tree has an Omission somewhere. Descend to it, and drop the text of the errors that wrap it.
	switch err := err.(type) { //nolint:errorlint // this function does the unwrapping
	case *Omission:
		return []Omission{*err}
	case interface{ Unwrap() []error }:
		for _, part := range err.Unwrap() {
			all = append(all, omissionsIn(part)...)
		}
		return all
	}
	return omissionsIn(errors.Unwrap(err))
}

// mergeOmissions joins the omissions that have the same cause and fix, such as two missing charts.
func mergeOmissions(all []Omission) (merged []Omission) {
	for i, omission := range all {
		at := slices.IndexFunc(merged, func(m Omission) bool { return m.Cause == omission.Cause && m.Fix == omission.Fix })
		if at < 0 {
			merged = append(merged, omission)
			continue
		}

		isRepeated := slices.ContainsFunc(all[:i], func(earlier Omission) bool { return earlier.Detail == omission.Detail })
		if !isRepeated {
			merged[at].Detail += "; " + omission.Detail
		}
		merged[at].Commands = appendNew(slices.Clone(merged[at].Commands), omission.Commands...)
	}
	return merged
}

// appendNew appends the strings that the list does not have yet.
func appendNew(list []string, more ...string) []string {
	for _, text := range more {
		if !slices.Contains(list, text) {
			list = append(list, text)
		}
	}
	return list
}

// Result returns the Unknown result for an object whose Pods were not checked.
func (o *Omission) Result(object inventory.Object, source Source) Result {
	result := Result{
		Object: object, Verdict: review.Unknown, Reason: NotChecked, Cause: o.Cause, Source: source,
		Violations: []affinityclass.Violation{}, Problem: "not checked: " + o.Detail, omission: *o,
	}
	result.Message = objectTitle(&result) + ": not checked: " + o.Error()
	if o.Fix != "" {
		result.Fixes = []review.Fix{{Kind: fix.Correct, Actor: fix.User, Text: o.Fix, Command: strings.Join(o.Commands, " && ")}}
	}
	return result
}
