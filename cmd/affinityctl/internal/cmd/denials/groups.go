package denials

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Group has the denials with one state, verdict and cause. It is never empty.
type Group []Denial

// GroupByCause groups the denials. Current problems come first, denials before warnings, and then the larger groups.
func GroupByCause(all []Denial) []Group {
	groups := output.MapSlice(output.GroupBy(all, Denial.groupKey), func(same []Denial) Group { return same })

	// The verdicts are compared as strings, which puts Denied before Warned.
	order := []State{Current, StateUnknown, Resolved}
	slices.SortStableFunc(groups, func(a, b Group) int {
		return cmp.Or(slices.Index(order, a[0].State)-slices.Index(order, b[0].State), cmp.Compare(a[0].Verdict, b[0].Verdict), len(b)-len(a))
	})
	return groups
}

// Title names the state and the verdict of the group, as in "Current denials".
func (g Group) Title() string {
	kind := "denials"
	if g[0].Verdict == review.Warned {
		kind = "warnings"
	}
	if g[0].State == Current || g[0].State == Resolved {
		return string(g[0].State) + " " + kind
	}
	return "Recent " + kind + " whose state is unknown"
}

// Points returns what the report says about each denial.
func (g Group) Points() conclusion.Group { return output.MapSlice(g, Denial.point) }

type groupKey struct {
	state   State
	verdict review.Kind
	cause   conclusion.CauseKey
}

func (d Denial) groupKey() groupKey {
	point := d.point()

	// A problem that is not current has only the text of its Event, which also names the workload and one of its Pods.
	if object := point.Object; d.Problem == "" && object.Name != "" {
		words := slices.DeleteFunc(strings.Fields(d.Message), func(word string) bool {
			return strings.HasPrefix(word, object.Namespace+"/"+object.Name) || strings.Trim(word, "():;,") == object.Name
		})
		point.Cause = advise.Cause{Term: strings.Join(words, " ")}
	}
	return groupKey{d.State, d.Verdict, point.Key()}
}

func (d Denial) point() conclusion.Point {
	kind, name, _ := strings.Cut(d.objects()[0], "/")
	return conclusion.Point{
		Object:     inventory.Object{Kind: kind, Namespace: d.Namespace, Name: name},
		Conclusion: scan.Conclusion{Reason: review.Reason(d.Reason), Advice: advise.Advice{Problem: cmp.Or(d.Problem, d.Message), Fixes: d.Fixes, Cause: d.Cause}},
	}
}

// objects returns the Objects, or the HelmRelease if only that has the Event.
func (d Denial) objects() []string {
	if len(d.Objects) == 0 {
		return []string{"HelmRelease/" + d.Release}
	}
	return d.Objects
}
