// Package regression decides whether a proposed change passes. List collects everything that the change makes worse,
// for workloads, classes and namespaces alike. Decide turns that list and --fail-on into a Verdict, which is the only
// source of the headline and the exit status.
package regression

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// DefaultFailOn is the default of --fail-on: whatever will or may stop a Pod, violates the policy, or was not evaluated.
// An Item with another value is a warning, such as a workload that only has to restart in order to move.
var DefaultFailOn = []string{"denied", "missing", "unknown", "warned", "pending", "ineffective", "capacity"}

// Item is one thing that a change makes worse.
type Item struct {
	failOn []string         // the values of --fail-on that select it
	object inventory.Object // zero if it is about the whole change
	// The headline counts the objects, as in "2 workloads would be denied". Without a noun, it has only the phrase.
	noun, phrase string
	intent       intent
}

// intent reports whether a report may suggest accepting an Item.
type intent int

const (
	mayBeIntended intent = iota
	isNotKnown           // nobody can intend a result that could not be determined
	isMistake            // the change has to be corrected: it cannot be applied, or it leaves reserved nodes open
)

func (it Item) isSelectedBy(values ...string) bool {
	return slices.ContainsFunc(it.failOn, func(value string) bool { return slices.Contains(values, value) })
}

// List returns everything that a change makes worse, the worst first.
func List(report *scan.ImpactReport, findings []Finding) (items []Item) {
	if len(report.Rejected) > 0 {
		items = append(items, Item{failOn: []string{"denied"}, phrase: "the API server would reject it", intent: isMistake})
	}

	var warnings, advice []Item
	for _, f := range findings {
		switch {
		case f.IsPurpose:
		case f.failOn != "":
			items = append(items, Item{[]string{f.failOn}, f.Object, f.Object.Kind, f.phrase, mayBeIntended})
		case f.Severity == diagnose.Problem:
			items = append(items, Item{[]string{"ineffective"}, f.Object, "reservation", "would leave nodes unprotected", isMistake})
		case f.isDoubt: // the user may know the nodes that the pool will get
			items = append(items, Item{[]string{"unknown"}, f.Object, f.Object.Kind, "could not be checked against a node", mayBeIntended})
		case f.isAdvice:
			advice = append(advice, Item{nil, f.Object, f.Object.Kind, "would have a new problem", mayBeIntended})
		default:
			warnings = append(warnings, Item{[]string{"stuck"}, f.Object, f.Object.Kind, cmp.Or(f.phrase, "would have a new problem"), mayBeIntended})
		}
	}

	for _, w := range ByWorkload(report) {
		for _, c := range w.Regressions() {
			failOn := conclusion.FailOn(c)
			if c.Result == diagnose.ResultAttention { // a DaemonSet needs a restart
				failOn = []string{"stuck"}
			}
			it := Item{failOn, w.Object, "workload", conclusion.CountPhrase(c), mayBeIntended}

			// If the change is known to take something away, such as a platform, the user may know that this is harmless.
			if c.Result == diagnose.ResultUnknown && w.Worst.Correction.IsEmpty() && !w.Worst.LeavesPlatform {
				it.intent = isNotKnown
			}
			items = append(items, it)
		}
	}

	if len(report.Notes) > 0 {
		items = append(items, Item{failOn: []string{"unknown"}, phrase: "some input was not evaluated", intent: isNotKnown})
	}
	return slices.Concat(items, warnings, advice)
}

// Outcome reports whether a change passes. Its value is the first words of the headline.
type Outcome string

// The outcomes.
const (
	Passes             Outcome = "The change is safe"
	PassesWithWarnings Outcome = "The change passes with warnings"
	Fails              Outcome = "The change fails the check"
	Undetermined       Outcome = "Could not determine the effect of the change"
)

// Verdict is the decision on a change.
type Verdict struct {
	Outcome Outcome
	Summary string // counts the Items; empty if there are none
}

// Failed reports whether the exit status is 1.
func (v Verdict) Failed() bool { return v.Outcome != Passes && v.Outcome != PassesWithWarnings }

// Decide returns the Verdict on a result of List, given the values of --fail-on.
func Decide(items []Item, failOn []string) Verdict {
	var selected, accepted, warnings []Item
	fails := map[inventory.Object]bool{}
	for _, it := range items {
		switch {
		case it.isSelectedBy(failOn...):
			selected = append(selected, it)
			fails[it.object] = true
		case fails[it.object] && it.isSelectedBy("outside", "foreign"): // a restart would not move it
		case !it.isSelectedBy(DefaultFailOn...):
			warnings = append(warnings, it)
		case !fails[it.object]: // an object that fails for something worse is not accepted
			accepted = append(accepted, it)
		}
	}

	outcome := Passes
	switch {
	case slices.ContainsFunc(worstOfEach(selected), func(it Item) bool { return !it.isSelectedBy("unknown", "capacity") }):
		outcome = Fails
	case len(selected) > 0:
		outcome = Undetermined
	case len(items) > 0:
		outcome = PassesWithWarnings
	}

	parts := slices.Concat(count(selected, ""), count(warnings, ""), count(accepted, " (accepted by --fail-on)"))
	return Verdict{outcome, strings.Join(parts, "; also, ")}
}

// ValuesToAccept returns the values that --fail-on must lose to accept the failures that a user may intend, the worst
// first. It returns none if the change also fails for a mistake.
//
// No value is suggested for input that was not evaluated, for a change that the API server would reject, or for one
// that leaves reserved nodes unprotected.
func ValuesToAccept(items []Item, failOn []string) (values []string) {
	if slices.ContainsFunc(items, func(it Item) bool { return it.intent == isMistake && it.isSelectedBy(failOn...) }) {
		return nil
	}

	for _, it := range items {
		for _, value := range it.failOn {
			if slices.Contains(failOn, value) && !slices.Contains(values, value) {
				values = append(values, value)
			}
		}
	}
	if slices.ContainsFunc(items, func(it Item) bool { return it.intent == isNotKnown }) {
		values = slices.DeleteFunc(values, func(value string) bool { return value == "unknown" })
	}
	return values
}

// CountUnaccepted counts the Items that still fail if --fail-on loses some values, as in a Summary. It returns "" if
// the change then passes.
func CountUnaccepted(items []Item, failOn, accepted []string) string {
	remaining := slices.DeleteFunc(slices.Clone(failOn), func(value string) bool { return slices.Contains(accepted, value) })
	failing := slices.DeleteFunc(slices.Clone(items), func(it Item) bool { return !it.isSelectedBy(remaining...) })
	return strings.Join(count(failing, ""), "")
}

// worstOfEach keeps the first Item of each object.
func worstOfEach(items []Item) (worst []Item) {
	seen := map[inventory.Object]bool{}
	for _, it := range items {
		if it.noun == "" || !seen[it.object] {
			worst = append(worst, it)
		}
		seen[it.object] = true
	}
	return worst
}

// count returns one part of a Summary, or none if there are no items.
func count(items []Item, suffix string) []string {
	groups := output.GroupBy(worstOfEach(items), func(it Item) string { return it.noun + it.phrase })
	if groups == nil {
		return nil
	}

	phrases := output.MapSlice(groups, func(same []Item) string {
		it := same[0]
		if it.noun == "" {
			return it.phrase
		}
		return output.Plural(len(same), it.noun) + " " + it.phrase
	})
	return []string{strings.Join(phrases, ", ") + suffix}
}
