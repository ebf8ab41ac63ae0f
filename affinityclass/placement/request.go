package placement

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file builds the input of a placement prediction from a Pod or a Kairon Machine (a virtual
// machine). Choose the constructor by where the Pod comes from:
//
//	FromPod          a Pod that the API server has stored
//	FromPodBounded   a stored Pod that is untrusted
//	FromNewPod       a Pod that is not stored yet, and lacks the API server's defaults
//	FromAdmittedPod  a Pod that is not stored yet, with admission applied after the defaults
//	FromObject       the JSON of a Pod, Machine or workload

// Request is a Pod or Machine to place. It is immutable and can be evaluated against any snapshot.
type Request = podinfo.PodInfo

// Ref identifies an object.
type Ref = podinfo.Ref

// MachineSpec holds the fields of a Kairon Machine's spec that affect placement.
type MachineSpec = podinfo.MachineSpec

// Copies controls how many Pods are generated from a workload.
type Copies = podinfo.Copies

// FromPod builds a request from a Pod as the API server stores it. It returns an error for negative
// resource requests. A Pod with an invalid selector gets no candidates, as with kube-scheduler. A
// malformed binary affinity value is ignored; only admission rejects it.
func FromPod(pod *v1.Pod) (*Request, error) { return podinfo.FromPod(pod) }

// ErrTooMuch is returned for a Pod that is too expensive to evaluate.
var ErrTooMuch = podinfo.ErrTooMuch

// ExceedsLimits reports whether an API object is too large to cache or evaluate as untrusted input.
// That is the case if its lists and maps have more than 2,048 elements in total, or if it has a
// quantity of 1e30 or more.
func ExceedsLimits(object any) bool { return podinfo.ExceedsLimits(object) }

// IsHugeQuantity reports whether the magnitude of q is 1e30 or more, which no node can provide.
func IsHugeQuantity(q *resource.Quantity) bool { return podinfo.IsHugeQuantity(q) }

// PartlyRead is a label that callers set on a scheduled Pod whose spec they truncated. The Pod may
// use more than the snapshot shows, so previews return MayFit instead of Fits while it exists.
const PartlyRead = podinfo.PartlyRead

// FromPodBounded is FromPod for untrusted Pods. It returns ErrTooMuch if the node affinity is too
// expensive to parse.
func FromPodBounded(pod *v1.Pod) (*Request, error) {
	if err := podinfo.CheckAffinitySize(pod); err != nil {
		return nil, err
	}
	return FromPod(pod)
}

// VolumeAffectsPlacement reports whether a volume can restrict a Pod to some nodes or conflict with
// another Pod's volume.
func VolumeAffectsPlacement(v *v1.Volume) bool { return podinfo.VolumeAffectsPlacement(v) }

// FromObject builds requests from a JSON object: one for a Pod or Machine, and one per Pod for a
// workload. It adds what the API server and the controller would add: defaults that affect
// placement, controller labels and the owner reference. It returns false for a kind that has no
// Pods.
//
// Machines follow Kairon's rules, which differ from those for Pods:
//
//   - Their affinity terms match across namespaces.
//   - Only the anti-affinity of the new Machine applies, not that of existing ones.
//   - Required affinity makes no exception for the first Machine of a group.
//   - A skew of 0 means perfect balance.
func FromObject(object []byte, copies Copies) ([]*Request, bool, error) {
	return podinfo.FromObject(object, copies)
}

// FromNewPod builds a request from a Pod that has not been stored yet, applying the API server's
// defaults but not admission. It takes ownership of pod and modifies it.
func FromNewPod(pod *v1.Pod) (*Request, error) { return podinfo.FromNewPod(pod, nil) }

// AdmitFunc modifies a new Pod as admission would. See podmodel.Admit.
type AdmitFunc = podinfo.AdmitFunc

// FromAdmittedPod is like FromNewPod, and calls admit after it has applied the defaults.
func FromAdmittedPod(pod *v1.Pod, admit AdmitFunc) (*Request, error) {
	return podinfo.FromNewPod(pod, admit)
}

// Workload is a decoded object that has a Pod template. No Pods are generated until its method
// Requests or AnyNode is called, so callers can check limits first. Call only one of those methods,
// once, because they modify the template.
type Workload = podinfo.Workload

// ReadWorkload decodes a JSON object. It returns false if the kind has no Pod template.
func ReadWorkload(object []byte) (*Workload, bool, error) { return podinfo.ReadWorkload(object) }
