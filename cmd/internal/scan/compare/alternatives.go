package compare

import (
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file handles a change that has several possible results, such as a file that could be applied in more than
// one way. Each possibility is scanned, but only the likely one is reported. AddDoubts marks the objects in that
// report that would do worse in an alternative.

// Regressed maps each workload or release to its regressions: the bad outcomes, such as a denial, that a change causes.
type Regressed map[inventory.Object]sets.Set[diagnose.Result]

// Regressed returns what the change makes worse.
func (r *Differences) Regressed() Regressed {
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

// AddDoubts marks an object of r as unknown if it does worse in the alternative. It leaves out the workloads that
// fail either way. why explains why the alternative is possible.
func (r *Differences) AddDoubts(alternative *Differences, why string) {
	type key struct {
		object        inventory.Object
		path, creator string
	}
	listed := map[key]*Change{}
	for _, c := range r.Changes {
		listed[key{c.Object, c.Path, c.Creator}] = c
	}

	reported := r.Regressed()
	for _, c := range alternative.Changes {
		alreadyReported := reported[c.Owner()]
		onlyInAlternative := slices.DeleteFunc(c.causedResults(), alreadyReported.Has)
		failsEitherWay := alreadyReported.HasAny(diagnose.ResultDenied, diagnose.ResultPending, diagnose.ResultEvicted, diagnose.ResultPreempts)
		if len(onlyInAlternative) == 0 || failsEitherWay {
			continue
		}

		marked := listed[key{c.Object, c.Path, c.Creator}]
		if marked == nil {
			// The object does not change in r. Add a Change whose two sides are equal, only to hold the doubt.
			marked = new(*c)
			marked.After = c.Before
			marked.Effect = ""
			r.Changes = append(r.Changes, marked)
		}

		doubt := why
		if c.Problem != "" {
			doubt += "; in the worse case, " + c.Problem
		}
		marked.setDoubt(doubt)
	}
}
