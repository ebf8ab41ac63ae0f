package regression

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/correction"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file compares the classes and namespaces before and after a change, which can break them without harming any
// workload that exists today. Start reading at Watcher.Findings.

// Finding is something that a change makes worse, and that the entry of no workload shows. Its Severity is "problem"
// for a broken reservation, and if the policy sends new Pods where they can no longer run. Any other finding is a
// warning, because it is deliberate or the next step of a procedure often resolves it. A warning about an edit that no
// node can confirm still makes the result unknown.
type Finding struct {
	Object inventory.Object `json:"object"`
	Reason string           `json:"reason"`
	// Severity is, after a change, "problem" for a broken reservation or for new Pods that the policy sends where
	// they can no longer run, and "warning" for any other finding.
	Severity diagnose.Severity `json:"severity"`
	advise.Advice

	Class      string                `json:"-"` // the class that it is about, if any
	Correction correction.Correction `json:"-"`
	// IsPurpose is true for a namespace that a new reservation keeps out. Only JSON and YAML list it.
	IsPurpose bool `json:"-"`

	phrase   string // for the headline; may be empty
	isAdvice bool   // no value of --fail-on selects it

	// The other fields are set only for a loss; see losses.go.
	failOn  string // the value of --fail-on that selects it, unless it is a warning
	cause   string // the same for the namespaces that have the same loss
	isDoubt bool   // no node shows whether the edit does harm
}

// fromCheck converts a finding of package checks.
func fromCheck(f checks.Finding) Finding {
	return Finding{
		Object: source.ObjectOfFinding(f), Reason: f.Reason, Severity: diagnose.Severity(f.Severity), Class: f.Class,
		Advice: advise.Advice{Problem: f.Message(), Fixes: f.Fixes},
	}
}

// GroupKey is the same for the findings that can share an entry in a report.
func (f Finding) GroupKey() string {
	if f.Reason == string(diagnose.ReasonVolumeOutsideClass) { // one entry lists all unmounted claims
		return f.Reason
	}
	subject := cmp.Or(f.cause, f.Class, conclusion.Name(f.Object))
	return strings.Join([]string{string(f.Severity), f.failOn, f.Object.Kind, f.Reason, subject, f.Correction.Key(), strconv.FormatBool(f.IsPurpose)}, "\n")
}

// comparison has both sides of a change.
type comparison struct{ before, after *health }

// findings returns what is worse after the change.
func (c comparison) findings() []Finding {
	// 1. Reserved nodes that lose their protection.
	var reservations []Finding
	for _, class := range c.after.policies.Exclusive() {
		reservations = append(reservations, compareReservation(c.before.pools[class.Name()], c.after.pools[class.Name()])...)
	}

	// 2. Plain Pods that get less far.
	losses := slices.Concat(c.findClassLosses(), c.findNamespaceLosses())

	// 3. New problems of status.
	problems := subtractFindings(c.after.problems, c.before.problems)
	for i, f := range problems {
		if lacksAccess := f.Object.Kind == state.Namespace.Kind && slices.ContainsFunc(f.Fixes, fix.Widens); lacksAccess {
			problems[i].Correction = c.correctNamespace(f.Object.Name, f.Class)
		} else {
			problems[i].Correction = c.correctClass(f.Class)
		}
	}

	found := c.mergeFindings(reservations, losses, problems)
	for i := range found {
		found[i].orderFixes()
	}

	// 4. Warnings that have no correction: new classes that do not work, nodes of another platform, tolerations that
	// expire, and unmounted claims that new Pods can no longer reach.
	found = slices.Concat(found, c.findUnusableNewClasses(found), c.findOpenedPlatform(found), c.findEarlierEvictions(), findStrandedClaims(c.before.canMount, c.after.canMount))

	// 5. New warnings of status, unless one of the above has the same cause.
	return append(found, c.findNewWarnings(found)...)
}

// subtractFindings returns the findings that are not among the known ones, whatever their advice.
func subtractFindings(all, known []Finding) []Finding {
	type key struct {
		object   inventory.Object
		reason   string
		severity diagnose.Severity
		isAdvice bool
	}
	isKnown := map[key]bool{}
	for _, f := range known {
		isKnown[key{f.Object, f.Reason, f.Severity, f.isAdvice}] = true
	}
	return slices.DeleteFunc(slices.Clone(all), func(f Finding) bool { return isKnown[key{f.Object, f.Reason, f.Severity, f.isAdvice}] })
}

// Watcher checks the classes and namespaces on each side of a change.
type Watcher struct {
	before, after *health
	alternatives  []*health
}

// Watch returns a Watcher for the next change that the Inventory predicts.
func Watch(ctx context.Context, in *source.Inventory) *Watcher {
	w := &Watcher{}
	in.OnScan.Before = func(scanned *scan.Scan) { w.before = checkHealth(ctx, in, scanned) }
	in.OnScan.After = func(scanned *scan.Scan) { w.after = checkHealth(ctx, in, scanned) }
	in.OnScan.Alternative = func(scanned *scan.Scan) { w.alternatives = append(w.alternatives, checkHealth(ctx, in, scanned)) }
	return w
}

// Findings compares the sides of the change. unclear says why the change has alternatives. A problem that exists only
// in an alternative gives a note, which makes the result unknown.
func (w *Watcher) Findings(report *scan.ImpactReport, unclear string, failOn []string) (found []Finding, notes []string) {
	found = comparison{w.before, w.after}.findings()

	for _, alternative := range w.alternatives {
		for _, f := range subtractFindings(comparison{w.before, alternative}.findings(), found) {
			f.Correction = correction.Correction{}
			f.Advice = advise.Advice{Problem: unclear + "; in the worse case, " + f.Problem}
			if f.Severity != diagnose.Problem {
				found = append(found, f)
			} else if !slices.Contains(notes, f.Problem) {
				notes = append(notes, f.Problem)
			}
		}
	}

	return withoutRepeats(found, ByWorkload(report), failOn), notes
}
