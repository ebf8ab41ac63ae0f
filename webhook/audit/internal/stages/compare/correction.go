package compare

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/advise"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file puts the fix first that corrects a harmful change. A correction keeps what a workload has today, so
// it can undo a restriction that the author intended. losses.go and lost_nodes.go find what to keep.

// harm is what a change does to the Pods and templates of one workload.
type harm struct {
	changes    []*Change
	results    sets.Set[diagnose.Result]
	violations sets.Set[review.Reason] // those that it did not have before
	wasExempt  bool
	rivals     []inventory.Object // the workloads that take the capacity which it needs
}

// harmful has the results that call for a correction. To move Pods, or to clear reserved nodes, is usually the
// purpose of a change.
var harmful = sets.New(diagnose.ResultDenied, diagnose.ResultPending, diagnose.ResultEvicted, diagnose.ResultPreempts,
	diagnose.ResultMismatched, diagnose.ResultStale, diagnose.ResultTolerated)

// findHarms returns the harm to each workload and release.
func (r *Result) findHarms() map[inventory.Object]*harm {
	all := map[inventory.Object]*harm{}
	for _, c := range r.Changes {
		results := c.causedResults()
		if !harmful.HasAny(results...) {
			continue
		}
		if all[c.Owner()] == nil {
			all[c.Owner()] = &harm{results: sets.New[diagnose.Result](), violations: sets.New[review.Reason]()}
		}

		h := all[c.Owner()]
		h.changes = append(h.changes, c)
		h.results.Insert(results...)
		if c.Before.rank() == review.Clean && c.After.rank() != review.Clean {
			h.violations.Insert(c.After.Reason)
		}
		if c.Before.Reason == review.Exempt && c.After.Reason != review.Exempt {
			h.wasExempt = true
		}
		if c.Cause != nil && h.rivals == nil {
			h.rivals = c.Cause.Rivals
		}
	}
	return all
}

// addCorrections corrects the change for each workload that it harms. If the change takes nothing from a workload,
// the correction keeps its rivals where they are.
func (r *Result) addCorrections(in *Input) {
	for workload, h := range r.findHarms() {
		found := &correction{}
		found.keepLosses(in, workload, h)
		if len(found.steps) == 0 {
			for _, rival := range h.rivals {
				found.keepLosses(in, rival, &harm{results: sets.New(diagnose.ResultPending)})
			}
		}
		if len(found.steps) == 0 {
			continue
		}

		first := found.asFix()
		for _, c := range h.changes {
			c.Advice.Fixes = append([]fix.Fix{first}, found.alternatives(c.Advice.Fixes)...)
			if c.Causes(diagnose.ResultPending) {
				c.After.Pending = c.Advice.Sentence()
			}
		}
	}
}

// correction is a list of edits to a change.
type correction struct {
	steps      []step
	replaces   []fix.Kind // the fixes that would only repeat a step
	needsAdmin bool
}

// step is one edit. Its text has a placeholder for the names, as in "keep node NAMES".
type step struct {
	text  string
	names sets.Set[string]
}

// add adds a name to a step that edits the policy or a node.
func (c *correction) add(text, name string, replaces ...fix.Kind) {
	c.needsAdmin = true
	c.replaces = append(c.replaces, replaces...)
	c.addForUser(text, name)
}

// addForUser adds a name to a step that edits a workload.
func (c *correction) addForUser(text, name string) {
	if at := slices.IndexFunc(c.steps, func(s step) bool { return s.text == text }); at >= 0 {
		c.steps[at].names.Insert(name)
		return
	}
	c.steps = append(c.steps, step{text: text, names: sets.New(name)})
}

func (c *correction) has(text, name string) bool {
	return slices.ContainsFunc(c.steps, func(s step) bool { return s.text == text && s.names.Has(name) })
}

func (c *correction) asFix() fix.Fix {
	var texts []string
	for _, s := range c.steps {
		texts = append(texts, strings.Replace(s.text, "NAMES", bounded.JoinTruncated(sets.List(s.names), advise.MaxNames, len(s.names)), 1))
	}
	first := fix.Fix{Kind: fix.CorrectChange, Actor: fix.Admin, Text: strings.Join(texts, ", and ")}
	if !c.needsAdmin {
		first.Actor = fix.User
	}
	return first
}

// alternatives returns those fixes that accept the change, worded to follow the correction.
func (c *correction) alternatives(fixes []fix.Fix) (all []fix.Fix) {
	for _, f := range fixes {
		if !slices.Contains(c.replaces, f.Kind) {
			f.Text = strings.Replace("if you mean it, "+f.Text, "mean it, if ", "mean it and ", 1)
			all = append(all, f)
		}
	}
	return all
}
