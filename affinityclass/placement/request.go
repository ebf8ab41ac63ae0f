package placement

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Request is a Pod, or a Machine, that is to be placed: compiled once, and asked
// of any snapshot. It does not change.
type Request = podinfo.PodInfo

// Ref names an object.
type Ref = podinfo.Ref

// MachineSpec is what bears on the placement of a Machine; its other fields are not read.
type MachineSpec = podinfo.MachineSpec

// Copies says how many Pods a workload gives.
type Copies = podinfo.Copies

// FromPod makes a request of a Pod as the API server stores it. The error says
// which of its selectors cannot be read; kube-scheduler does not schedule such a
// Pod either. A binary value that cannot be read asks nothing: only admission
// refuses one.
func FromPod(pod *v1.Pod) (*Request, error) { return podinfo.FromPod(pod) }

// ErrTooMuch says that what a Pod asks of nodes is not held against them, for what that would cost.
var ErrTooMuch = podinfo.ErrTooMuch

// ExceedsLimits says whether an object of the API has more than 2,048 elements in its lists and maps, or
// a quantity beyond 1e30: more than a server can afford to place, or to hold, for a stranger.
func ExceedsLimits(object any) bool { return podinfo.ExceedsLimits(object) }

// IsHugeQuantity says whether a quantity is 1e30 or more, which no node has.
func IsHugeQuantity(q *resource.Quantity) bool { return podinfo.IsHugeQuantity(q) }

// PartlyRead is the label for a placed Pod of which less is told than it takes. No Pod Fits beside it.
const PartlyRead = podinfo.PartlyRead

// FromPodBounded is FromPod for who has no time to lose by a stranger's Pod: its error may be ErrTooMuch.
func FromPodBounded(pod *v1.Pod) (*Request, error) {
	if err := podinfo.Affordable(pod); err != nil {
		return nil, err
	}
	return FromPod(pod)
}

// VolumeAffectsPlacement says whether a volume of a Pod may tie it to some nodes, or be in the way of
// another Pod's.
func VolumeAffectsPlacement(v *v1.Volume) bool { return podinfo.VolumeAffectsPlacement(v) }

// FromObject makes the requests of an object in JSON: a Pod or a Machine gives
// one, a workload one for each Pod it would start. The rules of a Machine are Kairon's
// own: terms match across namespaces, anti-affinity is not symmetric, affinity has no
// first of a group, a skew of 0 is perfect balance. What the API server and the
// workload's controller would fill in is filled in: defaults that bear on a
// placement, the labels of the controller, the owner. False says that the kind
// has no Pod.
func FromObject(object []byte, copies Copies) ([]*Request, bool, error) {
	return podinfo.FromObject(object, copies)
}

// FromNewPod makes a request of a Pod as it is submitted: what the API server would fill
// in is filled in. The Pod is the request's from then on.
func FromNewPod(pod *v1.Pod) (*Request, error) { return podinfo.FromNewPod(pod) }

// Workload is an object with a Pod template, read once. Nothing is made of it yet, so
// that a caller can bound what is. Requests, or AnyNode, is to be called once: it takes
// the template.
type Workload = podinfo.Workload

// ReadWorkload reads an object in JSON; false when its kind has no Pod template.
func ReadWorkload(object []byte) (*Workload, bool, error) { return podinfo.ReadWorkload(object) }

// Options says how to answer. The zero value asks for the default profile, over
// all nodes, each judged up to its first failing stage.
type Options struct {
	// Profile scores the candidates; empty is KubeScheduler. A Machine's are always scored
	// by LeastLoaded.
	Profile Profile
	// Scheduler is how kube-scheduler is configured; nil for one without a configuration. A
	// Drained has its own.
	Scheduler *Scheduler
	// CountPods has the terms, the spread and the load of Machines count Pods as well, which
	// Kairon does not.
	CountPods bool
	// Nodes, when not nil, are the only nodes that may be candidates. Nil forces
	// nothing; empty but not nil leaves none.
	Nodes []string
	// Explain judges every node at every stage and fills Preview.Matrix.
	Explain bool
	// Limit, when not 0, is how many steps the requests of one call may cost together,
	// a step being about one look at a node or at a placed Pod. The preview that would
	// cost more is Cut, and those after it are not made. Explain is not counted.
	Limit int64
	// Done, where there is a Limit, cuts short as that does once it is closed: for work that steps
	// count too low. The answer is then no longer the same each time.
	Done <-chan struct{}
	// Heard, when not empty, is the one namespace whose placed Pods refuse a request by
	// their own anti-affinity; those of others are taken to refuse nobody. There may be
	// more candidates than kube-scheduler finds, and none of them tells of a term that
	// somebody else wrote.
	Heard string
}

func (o Options) overlay(s *Snapshot) *cluster.Overlay { return o.configure(s.NewOverlay(o.Limit)) }

// configure tells an overlay who places Pods.
func (o Options) configure(overlay *cluster.Overlay) *cluster.Overlay {
	overlay.Done = o.Done
	if o.Scheduler != nil {
		overlay.Scheduler = o.Scheduler
	}
	return overlay
}
