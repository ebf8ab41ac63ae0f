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

// reached says whether a subject that stood so may stand otherwise.
type reached func(s *subject, before *Stand) bool

// reachedBy tells whom changes may reach that were made in a State. It errs on the side of yes.
func reachedBy(now *state.State, changes []Change) reached {
	each := make([]reached, len(changes))
	for n := range changes {
		each[n] = changes[n].reaches(now)
	}
	return func(s *subject, before *Stand) bool {
		ofNeighbours := s.request != nil && (&Pod{Pod: s.request.Pod}).requires() // which may be anywhere
		return ofNeighbours || slices.ContainsFunc(each, func(reaches reached) bool { return reaches(s, before) })
	}
}

func (c *Change) reaches(now *state.State) reached {
	switch name := c.Object.GetName(); {
	case c.Kind == state.Node:
		return func(s *subject, _ *Stand) bool { return s.node == name }
	case c.Kind == state.Namespace && !slices.ContainsFunc(releasesIn(now, name), deploysElsewhere):
		return func(s *subject, _ *Stand) bool { return s.object.Namespace == name }
	case c.Kind == state.AffinityClass:
		return func(s *subject, before *Stand) bool {
			return before.rank() != review.Clean || before.Reason == review.ClassChanging ||
				now.Policy().Tenancy(s.object.Namespace).Restricted || slices.Contains(strings.Split(before.Class, ","), name)
		}
	}
	return func(*subject, *Stand) bool { return true }
}

func deploysElsewhere(release *lineage.Object) bool {
	return release.Release.TargetNamespace != "" && release.Release.TargetNamespace != release.Namespace
}
