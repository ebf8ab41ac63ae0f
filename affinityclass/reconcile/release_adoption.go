package reconcile

import (
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Adoption finds the releases that name a class and do not bear what admission derives of
// it: they were stored before their namespace was governed, or while no webhook was asked.
// The nil Adoption finds none.
type Adoption struct {
	All    func() []*lineage.Object                    // the releases that are known
	In     func(namespaces []string) []*lineage.Object // those of namespaces
	Policy func() *policy.Snapshot
	// Deliveries is the server's configuration: of how classes reach charts, and of what is
	// read for a class that is named there.
	Deliveries delivery.Config
}

// underivedInterval is the longest that a release which awaits its class is left alone: whether
// webhooks are there again nobody tells. Looking costs no call.
const underivedInterval = 30 * time.Second

// valuesFromInterval is how often it is asked whether a release without a class names one by now in what
// it takes values from: nobody watches ConfigMaps. Asking is a dry run of touching it.
const valuesFromInterval = 5 * time.Minute

// unresolvedInterval is the same for a release whose Pods are refused until it is known: Flux tries
// to install it as soon as it can, and then its chart is to have the class.
const unresolvedInterval = 5 * time.Second

func (a *Adoption) forEachCandidate(visit func(*lineage.Object)) {
	if a == nil {
		return
	}
	for _, release := range a.All() {
		if a.underived(release) || a.mayDiffer(release) {
			visit(release)
		}
	}
}

// underived says whether the release lacks something, in a namespace that is governed.
func (a *Adoption) underived(release *lineage.Object) bool {
	if a == nil || !policy.Underived(release) {
		return false
	}
	_, governed := a.Policy().Namespace(release.Namespace)
	return governed
}

// mayUseValuesFrom says whether the release may name a class where only admission reads it.
func (a *Adoption) mayUseValuesFrom(release *lineage.Object) bool {
	return a != nil && a.Policy().MayTake(release, a.Deliveries.Reads())
}

// mayDiffer says whether admission may derive something else by now: another class, or
// another way in which it reaches the chart, which the platform may have changed.
func (a *Adoption) mayDiffer(release *lineage.Object) bool {
	if a == nil || release.Release == nil || release.Release.Remote || release.Release.Terminating {
		return false
	}
	_, governed := a.Policy().Namespace(release.Namespace)
	return a.mayUseValuesFrom(release) || governed && release.Labels[policy.ClassLabel] != "" &&
		a.Deliveries.Differs(release.Release.Chart, release.Annotations, release.Release.Given)
}

// Namespace tells that the labels of a namespace may have changed. It does not block.
func (c *Children) Namespace(name string) {
	if c.Adopt == nil {
		return
	}
	var found []types.NamespacedName
	for _, release := range c.Adopt.In([]string{name}) {
		if policy.Underived(release) || len(release.Release.TakesFrom) > 0 {
			found = append(found, nameOf(release))
		}
	}
	c.enqueue(debounceDelay, found...) // the policy is told of the namespace after this
}

// derivable is the release itself where admission would derive what it lacks.
func (a *Adoption) derivable(release *lineage.Object) []*lineage.Object {
	if a == nil || !a.Policy().Awaits(release) {
		return nil
	}
	return []*lineage.Object{release}
}

// recheckDelay is when to look again at a release that is underived, no later than next: its class
// may not exist yet, or not be allowed. 0 for any other release.
func (a *Adoption) recheckDelay(release *lineage.Object, next time.Duration) time.Duration {
	switch {
	case a.underived(release):
		return min(next, underivedInterval)
	case a.mayUseValuesFrom(release) && isUnresolved(release):
		return unresolvedInterval
	case a.mayUseValuesFrom(release):
		return valuesFromInterval
	}
	return 0
}

func isUnresolved(release *lineage.Object) bool {
	derived := policy.OfRelease(release)
	return derived.Awaited()
}
