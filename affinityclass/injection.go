package affinityclass

import (
	"maps"
	"slices"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
)

// This file defines Injection, the scheduling fields that Inject computes for a Pod. Apply adds them to the Pod.
// Record encodes them as the Pod's record, which is the value of the InjectedAnnotation. RecordedInjection reads
// that record back, so that Revert can remove the fields again.

// InjectedAnnotation records what injection added, and where each class came from, as JSON.
//
// The server also reads it to find the class of a copied Pod. Users can forge it, so the Pod is always validated. See
// docs/reference/rules.md#apply-copy-and-restore.
//
// The value is an encoded Injection. The server uses it only as a request for a class, and to undo or
// restore what it added.
//
// Type: annotation. On: Pod, or the template of a DaemonSet or Job. Set by: server.
//
//reference:table pod-keys
const InjectedAnnotation = "affinity.cozystack.io/injected"

// Injection is what Inject adds to a Pod.
type Injection struct {
	// Classes are the names of the classes that were injected.
	Classes []string `json:"classes"`
	// Sources says for each of the Pod's classes whether it came from a "release", an "annotation" or a
	// "default". The admission server sets it. Records of the first format lack it.
	Sources map[string]string `json:"sources,omitzero"`
	// Node is the node to which the Pod was pinned when it was created, if any.
	Node string `json:"node,omitempty"`
	// NodeSelector holds the pairs to add to spec.nodeSelector.
	NodeSelector map[string]string `json:"nodeSelector,omitempty"`
	// Tolerations are to be appended to spec.tolerations, unless they replace one of ReplacedTolerations.
	Tolerations []corev1.Toleration `json:"tolerations,omitempty"`
	// ReplacedTolerations are the API server's default tolerations whose tolerationSeconds change.
	ReplacedTolerations []corev1.Toleration `json:"replacedTolerations,omitempty"`
	// NodeAffinity is set if the required node affinity changes.
	NodeAffinity *AffinityChange `json:"nodeAffinity,omitempty"`
	// Requirements has an entry for each term of NodeAffinity.After. Records of the first two formats lack it.
	Requirements []AddedRequirements `json:"requirements,omitempty"`
	// Preferred terms are to be appended to the preferred node affinity.
	Preferred []corev1.PreferredSchedulingTerm `json:"preferred,omitempty"`
	// TopologySpread constraints are to be appended to spec.topologySpreadConstraints.
	TopologySpread []corev1.TopologySpreadConstraint `json:"topologySpread,omitempty"`
	// Workload, if set, is the value of the WorkloadLabel that those constraints select.
	Workload string `json:"workload,omitempty"`
	// SpreadRelaxedBy is the field that may tie the Pod to a domain, if the admission server has therefore
	// turned a DoNotSchedule constraint into ScheduleAnyway. It is not recorded.
	SpreadRelaxedBy string `json:"-"`
	// PreferredClass is the default class whose nodes the Pod only prefers, if any. The admission server sets it,
	// and it is not recorded.
	PreferredClass string `json:"-"`
	// PreferredBy is the field because of which the Pod only prefers the cluster's default, if one is known. It is not
	// recorded.
	PreferredBy string `json:"-"`
	// YieldsToVolumes is set if the Pod requires the cluster's default, and would only prefer it with a volume outside
	// that class. It is not recorded.
	YieldsToVolumes bool `json:"-"`
	// VolumesErr is set if the Pod only prefers a default or a spread because its volumes could not be read. It is not
	// recorded.
	VolumesErr error `json:"-"`
	// ExcludedClasses are the exclusive classes that NodeAffinity keeps the Pod out of, because it tolerates their
	// taints or has scheduling gates. The admission server sets them, and they are not recorded.
	ExcludedClasses []string `json:"-"`
}

// changesNothing reports whether Apply would leave a Pod's spec as it is.
func (i *Injection) changesNothing() bool {
	return i.NodeAffinity == nil && len(i.NodeSelector)+len(i.Tolerations)+len(i.Preferred)+len(i.TopologySpread) == 0
}

// Limits on a record, which is untrusted input. A class adds at most 16 items to a list.
const (
	maxRecordBytes = 32 << 10
	maxRecordItems = 128
)

// RecordedInjection returns the injection in a Pod's InjectedAnnotation, or nil. Use the result for Revert
// but not for Apply, because a record may be incomplete; see Record. The Pod's author can write the annotation,
// so it proves nothing.
func RecordedInjection(annotations map[string]string) *Injection {
	text, ok := annotations[InjectedAnnotation]
	if !ok || len(text) > maxRecordBytes {
		return nil
	}

	var recorded Injection
	if err := json.Unmarshal([]byte(text), &recorded); err != nil {
		return nil
	}

	items := len(recorded.Classes) + len(recorded.Tolerations) + len(recorded.ReplacedTolerations) +
		len(recorded.Preferred) + len(recorded.TopologySpread)
	if items > maxRecordItems {
		return nil
	}
	return &recorded
}

// Record returns the value of the InjectedAnnotation in at most maxBytes, or "" if nothing fits. A
// record that is too long first loses Requirements, then NodeAffinity, and then everything but Classes,
// Sources and Node.
func (i *Injection) Record(maxBytes int) string {
	withoutRequirements := *i
	withoutRequirements.Requirements = nil
	withoutAffinity := withoutRequirements
	withoutAffinity.NodeAffinity = nil
	classesOnly := Injection{Classes: i.Classes, Sources: i.Sources, Node: i.Node}

	for _, version := range []*Injection{i, &withoutRequirements, &withoutAffinity, &classesOnly} {
		text, _ := json.Marshal(version, json.Deterministic(true)) // plain data cannot fail
		if len(text) <= min(maxBytes, maxRecordBytes) {
			return string(text)
		}
	}
	return ""
}

// Apply adds the injection to a Pod. It replaces the maps, slices and pointers that it changes, so
// a shallow copy of a shared Pod is safe. A nil Injection changes nothing.
func (i *Injection) Apply(pod *corev1.Pod) {
	if i == nil {
		return
	}
	spec := &pod.Spec

	for key, value := range i.NodeSelector {
		spec.NodeSelector = withPair(spec.NodeSelector, key, value)
	}
	spec.Tolerations = i.applyTolerations(spec.Tolerations)

	spec.TopologySpreadConstraints = slices.Concat(spec.TopologySpreadConstraints, i.TopologySpread)
	if i.Workload != "" {
		pod.Labels = withPair(pod.Labels, WorkloadLabel, i.Workload)
	}

	if i.NodeAffinity != nil {
		copyNodeAffinity(spec).RequiredDuringSchedulingIgnoredDuringExecution = i.NodeAffinity.After
	}
	if len(i.Preferred) > 0 {
		preferred := &copyNodeAffinity(spec).PreferredDuringSchedulingIgnoredDuringExecution
		*preferred = slices.Concat(*preferred, i.Preferred)
	}
}

// Revert removes the injection from a Pod. Like Apply, it is safe on a shallow copy, and a nil
// Injection changes nothing. It removes only what still equals the record, and keeps what others have
// added or changed since.
func (i *Injection) Revert(pod *corev1.Pod) {
	if i == nil {
		return
	}
	spec := &pod.Spec

	spec.NodeSelector = maps.Clone(spec.NodeSelector)
	maps.DeleteFunc(spec.NodeSelector, func(key, value string) bool {
		added, ok := i.NodeSelector[key]
		return ok && added == value
	})

	spec.Tolerations = i.revertTolerations(spec.Tolerations)

	spec.TopologySpreadConstraints = without(spec.TopologySpreadConstraints, i.TopologySpread, isRecordedSpread)
	if i.Workload != "" && pod.Labels[WorkloadLabel] == i.Workload {
		pod.Labels = maps.Clone(pod.Labels)
		delete(pod.Labels, WorkloadLabel)
	}

	if i.NodeAffinity != nil {
		required := &copyNodeAffinity(spec).RequiredDuringSchedulingIgnoredDuringExecution
		recorded := recordedTerms{AffinityChange: i.NodeAffinity, added: i.Requirements}
		*required = recorded.revert(*required)
		pruneAffinity(spec)
	}
	if len(i.Preferred) > 0 {
		preferred := &copyNodeAffinity(spec).PreferredDuringSchedulingIgnoredDuringExecution
		*preferred = without(*preferred, i.Preferred, func(a, b corev1.PreferredSchedulingTerm) bool {
			return a.Weight == b.Weight && samePreference(a, b)
		})
		pruneAffinity(spec)
	}
}

// pruneAffinity removes the empty structs that a revert leaves in the spec's affinity. It edits the affinity in
// place, so copyNodeAffinity must be called first.
func pruneAffinity(spec *corev1.PodSpec) {
	node := spec.Affinity.NodeAffinity
	if node.RequiredDuringSchedulingIgnoredDuringExecution == nil && len(node.PreferredDuringSchedulingIgnoredDuringExecution) == 0 {
		spec.Affinity.NodeAffinity = nil
	}
	if *spec.Affinity == (corev1.Affinity{}) {
		spec.Affinity = nil
	}
}

func samePreference(a, b corev1.PreferredSchedulingTerm) bool {
	return slices.EqualFunc(a.Preference.MatchExpressions, b.Preference.MatchExpressions, sameRequirement) &&
		slices.EqualFunc(a.Preference.MatchFields, b.Preference.MatchFields, sameRequirement)
}

func sameRequirement(a, b corev1.NodeSelectorRequirement) bool {
	return a.Key == b.Key && a.Operator == b.Operator && slices.Equal(a.Values, b.Values)
}

// without returns a copy of all without the items that equal one in removed.
func without[T any](all, removed []T, equal func(a, b T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool {
		return slices.ContainsFunc(removed, func(other T) bool { return equal(item, other) })
	})
}

// copyNodeAffinity gives the spec its own shallow copy of its node affinity, and returns it.
func copyNodeAffinity(spec *corev1.PodSpec) *corev1.NodeAffinity {
	var affinity corev1.Affinity
	if spec.Affinity != nil {
		affinity = *spec.Affinity
	}

	node := nodeAffinityOf(spec)
	affinity.NodeAffinity = &node
	spec.Affinity = &affinity
	return &node
}

func nodeAffinityOf(spec *corev1.PodSpec) corev1.NodeAffinity {
	if spec.Affinity == nil || spec.Affinity.NodeAffinity == nil {
		return corev1.NodeAffinity{}
	}
	return *spec.Affinity.NodeAffinity
}
