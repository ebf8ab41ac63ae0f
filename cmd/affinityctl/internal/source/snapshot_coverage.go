package source

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Coverage tracks the objects that a placement result depends on, so that a report can warn when a
// snapshot file lacks them. A nil Coverage stands for a live cluster, where nothing is missing.
type Coverage struct {
	namespaces           map[string]bool // namespaces of existing Pods and of Pods to place
	priorityClasses      map[string]bool // PriorityClasses of Pods to place
	hasNamespaceSelector bool            // some affinity term has a namespaceSelector
	placesPods           bool            // the request has Pods, not only Machines
}

// NewCoverage returns an empty Coverage.
func NewCoverage() *Coverage {
	return &Coverage{namespaces: map[string]bool{}, priorityClasses: map[string]bool{}}
}

// CoverageKinds returns the kinds that the State must keep in full for Notes to look them up.
func CoverageKinds() []schema.GroupKind {
	return []schema.GroupKind{state.Namespace, state.PriorityClass}
}

// Observe records an object of the snapshot.
func (c *Coverage) Observe(object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if !ok || c == nil {
		return
	}
	c.namespaces[pod.Namespace] = true

	// Only the required anti-affinity of a scheduled Pod can keep other Pods off a node.
	if a := pod.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		c.hasNamespaceSelector = c.hasNamespaceSelector || slices.ContainsFunc(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, selectsNamespaces)
	}
}

// AddPod records a Pod to place.
func (c *Coverage) AddPod(pod *corev1.Pod) {
	if c == nil {
		return
	}

	c.placesPods = true
	c.namespaces[pod.Namespace] = true
	// A Pod that already has a priority does not need its PriorityClass.
	if pod.Spec.PriorityClassName != "" && pod.Spec.Priority == nil {
		c.priorityClasses[pod.Spec.PriorityClassName] = true
	}
	c.hasNamespaceSelector = c.hasNamespaceSelector || slices.ContainsFunc(affinityTerms(pod.Spec.Affinity), selectsNamespaces)
}

// AddPriorityClass records the PriorityClass of a future Pod. It ignores an empty name.
func (c *Coverage) AddPriorityClass(name string) {
	if name != "" && c != nil {
		c.priorityClasses[name] = true
	}
}

// AddWorkload records an object whose Pods or Machines are to be placed.
func (c *Coverage) AddWorkload(kind schema.GroupKind, namespace string, object []byte) {
	if kind == state.Machine || kind == state.MachineSet {
		c.namespaces[namespace] = true
		return
	}

	podJSON := object // an object without a Pod template is decoded as a Pod
	if template, ok, err := workload.Find(kind, object); ok && err == nil {
		podJSON = template.JSON
	}
	var pod corev1.Pod
	_, _ = state.Decode(podJSON, &pod) // the placement code reports decoding errors
	pod.Namespace = namespace
	pod.Spec.PriorityClassName = "" // PodModel reports a missing PriorityClass
	c.AddPod(&pod)
}

// Notes returns one sentence for each gap in the snapshot that can affect the result.
func (c *Coverage) Notes(snapshot *state.State) []string {
	if c == nil {
		return nil
	}

	var notes []string
	if snapshot.Count(state.Pod) == 0 {
		notes = append(notes, "the snapshot has no Pods: every node is assumed to be empty")
	}
	notes = append(notes, c.NamespaceNotes(snapshot)...)
	if missing := missingNames(snapshot, state.PriorityClass, c.priorityClasses); len(missing) > 0 {
		notes = append(notes, fmt.Sprintf("the snapshot lacks %s: priority 0 is assumed", describeNames("PriorityClass", missing)))
	}
	if c.placesPods && snapshot.Count(state.ResourceQuota) == 0 {
		notes = append(notes, "the snapshot has no ResourceQuotas: quotas are not checked")
	}
	return notes
}

// AssumesEmptyNodes reports whether the snapshot has no Pods although they would affect the result.
// They affect the placement of Machines only if machinesCountPods is set, as it is by --count-pods.
func (c *Coverage) AssumesEmptyNodes(snapshot *state.State, machinesCountPods bool) bool {
	return c != nil && snapshot.Count(state.Pod) == 0 && (c.placesPods || machinesCountPods)
}

// NamespaceNotes returns a note if the snapshot lacks Namespaces that a namespaceSelector may match.
// Such a term could keep a Pod off a node without the preview showing it.
func (c *Coverage) NamespaceNotes(snapshot *state.State) []string {
	if c == nil {
		return nil
	}
	missing := missingNames(snapshot, state.Namespace, c.namespaces)
	if c.hasNamespaceSelector && len(missing) > 0 {
		return []string{fmt.Sprintf("the snapshot lacks %s: affinity terms with a non-empty namespaceSelector are assumed not to match there", describeNames("Namespace", missing))}
	}
	return nil
}

// missingNames returns the sorted names that have no object in the snapshot.
func missingNames(snapshot *state.State, kind schema.GroupKind, names map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		_, has := state.Object[client.Object](snapshot, kind, types.NamespacedName{Name: name})
		return has
	})
}

// describeNames formats a kind and the first few names.
func describeNames(kind string, names []string) string { return kind + " " + output.Some(names, 4) }

func affinityTerms(a *corev1.Affinity) []corev1.PodAffinityTerm {
	if a == nil {
		return nil
	}

	var terms []corev1.PodAffinityTerm
	var preferred []corev1.WeightedPodAffinityTerm
	if p := a.PodAffinity; p != nil {
		terms = append(terms, p.RequiredDuringSchedulingIgnoredDuringExecution...)
		preferred = append(preferred, p.PreferredDuringSchedulingIgnoredDuringExecution...)
	}
	if p := a.PodAntiAffinity; p != nil {
		terms = append(terms, p.RequiredDuringSchedulingIgnoredDuringExecution...)
		preferred = append(preferred, p.PreferredDuringSchedulingIgnoredDuringExecution...)
	}

	for _, weighted := range preferred {
		terms = append(terms, weighted.PodAffinityTerm)
	}
	return terms
}

// selectsNamespaces reports whether a term depends on namespace labels. An empty selector matches
// every namespace, so it does not.
func selectsNamespaces(term corev1.PodAffinityTerm) bool {
	selector := term.NamespaceSelector
	return selector != nil && len(selector.MatchLabels)+len(selector.MatchExpressions) > 0
}
