package audit

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Change is an object as it is to be, or that is to go.
type Change struct {
	Kind   schema.GroupKind
	Object client.Object
	Gone   bool
}

// reached says whether some of the subjects that share a request, and stand so, may stand otherwise.
type reached func(alike []*subject, before *Stand) bool

func everybody([]*subject, *Stand) bool { return true }

// reachedBy tells whom changes may reach that are to be made in a State. It errs on the side of yes.
func reachedBy(now *state.State, changes []Change) reached {
	each := make([]reached, len(changes))
	for n := range changes {
		each[n] = changes[n].reaches(now)
	}
	return func(alike []*subject, before *Stand) bool {
		request := alike[0].request
		ofNeighbours := request != nil && (&Pod{Pod: request.Pod}).requires() // which may be anywhere
		return ofNeighbours || slices.ContainsFunc(each, func(reaches reached) bool { return reaches(alike, before) })
	}
}

func (c *Change) reaches(now *state.State) reached {
	switch name := c.Object.GetName(); {
	case c.Kind == state.Node:
		return func(alike []*subject, _ *Stand) bool {
			return slices.ContainsFunc(alike, func(s *subject) bool { return s.node == name })
		}
	case c.Kind == state.Namespace && len(ExemptionsOf(now.Policy(), name)) == 0 && !slices.ContainsFunc(releasesIn(now, name), deploysElsewhere):
		return func(alike []*subject, _ *Stand) bool { return alike[0].object.Namespace == name }
	case c.Kind == state.AffinityClass:
		return func(alike []*subject, before *Stand) bool {
			return before.rank() != review.Clean || before.Reason == review.ClassChanging ||
				now.Policy().Tenancy(alike[0].object.Namespace).Restricted || slices.Contains(strings.Split(before.Class, ","), name)
		}
	}
	return everybody
}

func deploysElsewhere(release *lineage.Object) bool {
	return release.Release.TargetNamespace != "" && release.Release.TargetNamespace != release.Namespace
}
