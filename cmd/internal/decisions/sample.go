package decisions

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The labels that can lead to a release, or change what is injected. A Pod must be submitted with the same
// submittedLabels as its decision. It may lack the applicationLabels, because the server adds those.
var (
	submittedLabels   = []string{lineage.LabelFluxName, lineage.LabelFluxNamespace, affinityclass.WorkloadLabel}
	applicationLabels = []string{lineage.LabelApplicationGroup, lineage.LabelApplicationKind, lineage.LabelApplicationName}
	inputLabels       = slices.Concat(submittedLabels, applicationLabels)
)

// kueueManagedLabel marks a Pod that Kueue gated when it was created.
const kueueManagedLabel = "kueue.x-k8s.io/managed"

// Sample is an existing Pod without its injection. It stands for the next Pod of the same owner.
//
// A tenant controls all of it, so it is only a guess at a future request, and no evidence that the Pod
// was admitted. Decide evaluates it like any new Pod.
//
// Pods with the same ID share one decision, but may differ in fields that the admission policies do not compare when
// they replay it. MayBeTied and Devices describe such fields. NewSample sees only one Pod, so package failstatic
// carries both fields over from earlier samples with the same ID.
type Sample struct {
	ID    string // equal for the samples with the same Input
	Owner types.UID
	Size  int // in bytes of JSON
	// MayBeTied is set if a volume or another field may tie some Pod with this ID to a topology domain, such as a zone.
	// A hard spread constraint could keep such a Pod Pending, so the shared decision then has none.
	MayBeTied bool
	// Devices are the extended resources, such as GPUs, that some Pod with this ID requests. The caller of NewSample
	// sets them. The nodes of the cluster's default class may lack those devices, so the shared decision then normally
	// prefers that class instead of requiring it.
	Devices []string

	input    Input
	labels   map[string]string // all of them, for exemptions and revisions
	injected bool              // the Pod has an injection record
}

// NewSample returns the sample for an existing Pod, and an empty Reason. If no decision can cover the Pod, it
// returns nil and the reason. The sample shares memory with the Pod.
func NewSample(stored *review.Pod) (*Sample, Reason) {
	meta := &stored.Metadata

	// Rebuild the Pod as it was before injection.
	pod := &corev1.Pod{Spec: stored.Spec.PodSpec()}
	pod.Labels = meta.Labels
	pod.Spec.Tolerations = stored.Spec.Tolerations
	pod.Spec.TopologySpreadConstraints = stored.Spec.TopologySpreadConstraints
	record := affinityclass.RecordedInjection(meta.Annotations)
	record.Revert(pod)

	_, binary := meta.Annotations[binaryaffinity.Annotation]
	_, mirror := meta.Annotations[lineage.AnnotationMirrorPod]

	// The record names the node to which the Pod was pinned when it was created. If its node affinity does not pin it,
	// spec.nodeName did.
	createdWithNodeName := record != nil && record.Node != "" && affinityclass.PinnedNodes(&pod.Spec) == nil
	switch {
	case len(meta.OwnerReferences) == 0 || mirror:
		return nil, NoOwner
	case binary:
		return nil, BinaryAffinity
	case len(stored.Spec.SchedulingGates) > 0 || meta.Labels[kueueManagedLabel] == "true":
		return nil, Gated
	case createdWithNodeName:
		return nil, NodeName
	}

	// Only the spread constraints that the author wrote can tie the Pod to a domain, so leave out the injected ones.
	written := stored.Spec
	written.TopologySpreadConstraints = pod.Spec.TopologySpreadConstraints
	hasTie := len(written.Claims)+len(written.ResourceClaims) > 0 || written.DomainTie() != ""

	// The policies compare neither the scheduler nor the presence of an empty class annotation. Treat both like a tie,
	// so that the decision does not require the cluster's default.
	class, isAnnotated := meta.Annotations[policy.ClassAnnotation]
	mayLeaveDefault := class == "" && (isAnnotated || written.HasOtherScheduler())

	s := &Sample{
		Owner:     meta.OwnerReferences[0].UID,
		MayBeTied: hasTie || mayLeaveDefault,
		input:     inputOf(meta, pod),
		labels:    map[string]string{},
		injected:  record != nil,
	}
	maps.Copy(s.labels, pod.Labels)
	delete(s.labels, policy.ClassLabel) // it is derived again, because the class may have changed

	s.setIDAndSize()
	if s.Size > MaxDecisionBytes {
		return nil, OverLimit
	}
	return s, ""
}

// inputOf returns the Input for a stored Pod's metadata, and the labels and spec of that Pod without its injection.
func inputOf(meta *review.Metadata, pod *corev1.Pod) Input {
	input := Input{
		OwnerReferences: meta.OwnerReferences,
		Class:           meta.Annotations[policy.ClassAnnotation],
		Labels:          map[string]string{},
		Before:          placementOf(&pod.Spec),
	}
	for _, key := range inputLabels {
		if value, found := pod.Labels[key]; found {
			input.Labels[key] = value
		}
	}
	for _, constraint := range pod.Spec.TopologySpreadConstraints {
		input.SpreadKeys = append(input.SpreadKeys, constraint.TopologyKey)
	}
	return input
}

// Sample returns a sample from which the decision can be made again when its Pods are gone. It has only
// the labels that the decision names. It is assumed to be tied to a domain unless the decision shows otherwise.
func (d *Decision) Sample() *Sample {
	s := &Sample{
		Owner:     d.OwnerReferences[0].UID, // a Pod without an owner gets no decision
		MayBeTied: true,
		input:     d.Input,
		labels:    map[string]string{},
		injected:  d.Record != "",
	}

	for _, constraint := range d.AddSpread {
		if constraint.WhenUnsatisfiable == corev1.DoNotSchedule {
			s.MayBeTied = false // a Pod that may be tied gets no hard constraint
		}
		if constraint.LabelSelector != nil {
			maps.Copy(s.labels, constraint.LabelSelector.MatchLabels) // for the label of the revision
		}
	}

	// A spread selector has the workload label even if the server added it. If the Pod was submitted with that label,
	// d.Labels restores it.
	delete(s.labels, affinityclass.WorkloadLabel)
	maps.Copy(s.labels, d.Labels)

	s.setIDAndSize()
	return s
}

// setIDAndSize derives ID from the input, and Size from the input and the labels. Both must be complete.
func (s *Sample) setIDAndSize() {
	labels, _ := json.Marshal(s.labels) // plain data cannot fail
	s.ID, s.Size = s.input.digest()
	s.Size += len(labels)
}

// digest returns the ID of the input, and the size of its JSON.
func (in *Input) digest() (id string, size int) {
	text, _ := json.Marshal(in) // plain data cannot fail
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8]), len(text)
}

func placementOf(spec *corev1.PodSpec) Placement {
	p := Placement{NodeSelector: spec.NodeSelector, Tolerations: spec.Tolerations}
	if spec.Affinity != nil && spec.Affinity.NodeAffinity.Size() > 0 {
		p.NodeAffinity = spec.Affinity.NodeAffinity
	}
	return p
}

// newPod returns the Pod that the sample's owner would create.
func (s *Sample) newPod() review.Pod {
	in := &s.input
	pod := review.Pod{Metadata: review.Metadata{
		GenerateName:    in.OwnerReferences[0].Name + "-",
		Labels:          s.labels,
		OwnerReferences: in.OwnerReferences,
	}}
	if in.Class != "" {
		pod.Metadata.Annotations = map[string]string{policy.ClassAnnotation: in.Class}
	}

	pod.Spec.Constraints = affinityclass.ConstraintsOf(&corev1.PodSpec{
		NodeSelector: in.Before.NodeSelector,
		Affinity:     &corev1.Affinity{NodeAffinity: in.Before.NodeAffinity},
	})
	pod.Spec.Tolerations = in.Before.Tolerations
	for _, key := range in.SpreadKeys {
		constraint := corev1.TopologySpreadConstraint{TopologyKey: key, WhenUnsatisfiable: corev1.ScheduleAnyway} // MayBeTied covers a hard one
		pod.Spec.TopologySpreadConstraints = append(pod.Spec.TopologySpreadConstraints, constraint)
	}

	// Any claim makes injection treat the Pod as tied to a domain.
	if s.MayBeTied {
		_ = pod.Spec.Claims.UnmarshalJSON([]byte(`[{"persistentVolumeClaim":{"claimName":"shared"}}]`)) // it never fails
	}
	return pod
}
