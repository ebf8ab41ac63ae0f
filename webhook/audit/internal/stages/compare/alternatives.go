package compare

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// This file handles a change that has several possible results, such as a file that could be applied in more than
// one way. Each result is scanned. AddDoubts then marks in the reported one what would be worse in another.

// Regressed has the results that a change causes, for each workload and release that has any.
type Regressed map[inventory.Object]sets.Set[diagnose.Result]

// Regressed returns what the change makes worse.
func (r *Result) Regressed() Regressed {
	all := Regressed{}
	for _, c := range r.Changes {
		if caused := c.causedResults(); caused != nil {
			all[c.Owner()] = all[c.Owner()].Union(sets.New(caused...))
		}
	}
	return all
}

func (c *Change) causedResults() (caused []diagnose.Result) {
	for _, r := range regressions {
		if c.Causes(r.Result) {
			caused = append(caused, r.Result)
		}
	}
	return caused
}

// Includes reports whether each workload has at least the regressions that it has in other.
func (all Regressed) Includes(other Regressed) bool {
	for workload, results := range other {
		if !all[workload].IsSuperset(results) {
			return false
		}
	}
	return true
}

// AddDoubts marks the objects that do worse in an alternative as unknown. It leaves out the workloads that fail
// either way.
func (r *Result) AddDoubts(alternative *Result, why string) {
	type key struct {
		object        inventory.Object
		path, creator string
	}
	listed := map[key]*Change{}
	for _, c := range r.Changes {
		listed[key{c.Object, c.Path, c.Creator}] = c
	}

	likely := r.Regressed()
	for _, c := range alternative.Changes {
		known := likely[c.Owner()]
		added := slices.DeleteFunc(c.causedResults(), known.Has)
		failsEitherWay := known.HasAny(diagnose.ResultDenied, diagnose.ResultPending, diagnose.ResultEvicted, diagnose.ResultPreempts)
		if len(added) == 0 || failsEitherWay {
			continue
		}

		marked := listed[key{c.Object, c.Path, c.Creator}]
		// The object does not change in r, so add a Change whose two sides are equal and that holds only the doubt.
		if marked == nil {
			marked = new(*c)
			marked.After = c.Before
			marked.Effect = ""
			r.Changes = append(r.Changes, marked)
		}

		doubt := why
		if c.Advice.Problem != "" {
			doubt += "; in the worse case, " + c.Advice.Problem
		}
		marked.setDoubt(doubt)
	}
}
