package surge

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Candidate is a node that is to be drained, with the Pods bound to it.
type Candidate struct {
	Node *v1.Node
	Pods []*v1.Pod
}

// Reschedulable are the Pods that have to land elsewhere, by namespace and name:
// those that no DaemonSet owns, that are no mirrors of static Pods, and that are
// not finished.
func (c *Candidate) Reschedulable() []*v1.Pod {
	var leaving []*v1.Pod
	for _, pod := range c.Pods {
		if !finished(pod) && !own(pod) {
			leaving = append(leaving, pod)
		}
	}
	slices.SortFunc(leaving, func(a, b *v1.Pod) int { return compareKeys(keyOf(a), keyOf(b)) })
	return leaving
}

// drain is the sum of what the reschedulable Pods request.
func (c *Candidate) drain() placement.Amounts {
	sum := placement.Amounts{}
	for _, pod := range c.Reschedulable() {
		sum.Add(placement.Requests(pod))
	}
	return sum
}

// limit is the node's allocatable resources less what any node like it runs by itself, so
// that an empty one could take all of it.
func (c *Candidate) limit() placement.Amounts {
	left := placement.Allocatable(c.Node)
	for name, amount := range overhead(c.Pods) {
		left[name] -= amount
	}
	return left
}

// overhead is what those of some Pods take that a node runs by itself.
func overhead(pods []*v1.Pod) placement.Amounts {
	sum := placement.Amounts{}
	for _, pod := range pods {
		if own(pod) && !finished(pod) {
			sum.Add(placement.InUse(pod))
		}
	}
	return sum
}

func finished(pod *v1.Pod) bool {
	return pod.Status.Phase == v1.PodSucceeded || pod.Status.Phase == v1.PodFailed
}

// daemon says whether a DaemonSet made the Pod; a kind of that name in another group
// makes no Pod for every node.
func daemon(pod *v1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner != nil && owner.Kind == "DaemonSet" && strings.HasPrefix(owner.APIVersion, "apps/")
}

// own says whether the node runs a Pod by itself: a DaemonSet's, or a static one, of which
// the API server has a mirror.
func own(pod *v1.Pod) bool {
	_, mirror := pod.Annotations[v1.MirrorPodAnnotationKey]
	return mirror || daemon(pod)
}

// Budget is a limit that the user keeps, such as that of a node pool, and what is
// in use of it.
type Budget struct{ Limit, InUse placement.Amounts }

// Headroom is what a limit says of a reservation.
type Headroom string

const (
	// Sufficient says that the reservation fits below the limit now.
	Sufficient Headroom = "Sufficient"
	// InsufficientHeadroom says that it does not.
	InsufficientHeadroom Headroom = "InsufficientHeadroom"
)

// Check holds a reservation to the limit, and says by how much each resource is
// short. It is a check beforehand and not an invariant: what is in use may change
// before the placeholder is created.
func (b *Budget) Check(r *Reservation) (Headroom, placement.Amounts) {
	short := placement.Amounts{}
	for name, limit := range b.Limit {
		if amount := r.Requests[name] + b.InUse[name] - limit; r.Requests[name] > 0 && amount > 0 {
			short[name] = amount
		}
	}
	if len(short) > 0 {
		return InsufficientHeadroom, short
	}
	return Sufficient, nil
}
