package source

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Coverage notes what of a dump, and of what was asked of it, bears on others, to tell what an
// answer had to do without: a part must not be taken for the whole. Nil is that of a cluster,
// which keeps nothing back.
type Coverage struct {
	namespaces           map[string]bool // namespaces that have a Pod in it, or are asked about
	priorityClasses      map[string]bool // PriorityClasses that are asked about
	hasNamespaceSelector bool            // some namespaceSelector was met
	placesPods           bool            // Pods are asked about, not Machines alone
}

// NewCoverage has seen nothing.
func NewCoverage() *Coverage {
	return &Coverage{namespaces: map[string]bool{}, priorityClasses: map[string]bool{}}
}

// CoverageKinds are the kinds that a State keeps whole whose lacks are told.
func CoverageKinds() []schema.GroupKind {
	return []schema.GroupKind{state.Namespace, state.PriorityClass}
}

// Observe notes an object of the dump.
func (s *Coverage) Observe(_ schema.GroupKind, object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if !ok || s == nil {
		return
	}
	s.namespaces[pod.Namespace] = true
	// Of a Pod that is placed only its required anti-affinity bears on others.
	if a := pod.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		s.hasNamespaceSelector = s.hasNamespaceSelector || slices.ContainsFunc(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, selectsNamespaces)
	}
}

// AddPod notes a Pod that is to be placed.
func (s *Coverage) AddPod(pod *corev1.Pod) {
	if s == nil {
		return
	}
	s.placesPods = true
	s.namespaces[pod.Namespace] = true
	if pod.Spec.PriorityClassName != "" && pod.Spec.Priority == nil {
		s.priorityClasses[pod.Spec.PriorityClassName] = true
	}
	s.hasNamespaceSelector = s.hasNamespaceSelector || slices.ContainsFunc(affinityTerms(pod.Spec.Affinity), selectsNamespaces)
}

// AddPriorityClass notes the PriorityClass of a Pod that is yet to be made; empty for none.
func (s *Coverage) AddPriorityClass(name string) {
	if name != "" && s != nil {
		s.priorityClasses[name] = true
	}
}

// AddWorkload notes an object whose Pods are to be placed.
func (s *Coverage) AddWorkload(kind schema.GroupKind, namespace string, object []byte) {
	if kind == state.Machine || kind == state.MachineSet {
		s.namespaces[namespace] = true
		return
	}
	if template, ok, err := workload.Find(kind, object); ok && err == nil {
		object = template.JSON
	}
	var pod corev1.Pod
	_, _ = state.Decode(object, &pod) // whoever places it says what is wrong with it
	pod.Namespace = namespace
	s.AddPod(&pod)
}

// Notes says, a sentence each, what the dump lacks that bears on the answer.
func (s *Coverage) Notes(dump *state.State) []string {
	if s == nil {
		return nil
	}
	var notes []string
	if dump.Held(state.Pod) == 0 {
		notes = append(notes, "the snapshot has no Pods: every node is assumed to be empty")
	}
	notes = append(notes, s.NamespaceNotes(dump)...)
	if lost := missingNames(dump, state.PriorityClass, s.priorityClasses); len(lost) > 0 {
		notes = append(notes, fmt.Sprintf("the snapshot lacks %s: priority 0 is assumed", describeNames("PriorityClass", lost)))
	}
	if s.placesPods && dump.Held(state.ResourceQuota) == 0 {
		notes = append(notes, "the snapshot has no ResourceQuotas: quotas are not checked")
	}
	return notes
}

// AssumesEmptyNodes reports whether the snapshot has no Pods although they would affect the result.
func (s *Coverage) AssumesEmptyNodes(dump *state.State, machinesCountPods bool) bool {
	return s != nil && dump.Held(state.Pod) == 0 && (s.placesPods || machinesCountPods)
}

// NamespaceNotes returns a note if the snapshot lacks Namespaces that a namespaceSelector may match.
// Such a term could keep a Pod off a node without the preview showing it.
func (s *Coverage) NamespaceNotes(dump *state.State) []string {
	if s == nil {
		return nil
	}
	if lost := missingNames(dump, state.Namespace, s.namespaces); s.hasNamespaceSelector && len(lost) > 0 {
		return []string{fmt.Sprintf("the snapshot lacks %s: only an empty namespaceSelector is assumed to match there", describeNames("Namespace", lost))}
	}
	return nil
}

// missingNames are the names of which the dump has no object, sorted.
func missingNames(dump *state.State, kind schema.GroupKind, names map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		_, has := state.Object[client.Object](dump, kind, types.NamespacedName{Name: name})
		return has
	})
}

// describeNames names a few.
func describeNames(kind string, names []string) string { return kind + " " + output.Some(names, 4) }

func affinityTerms(a *corev1.Affinity) []corev1.PodAffinityTerm {
	if a == nil {
		return nil
	}
	var terms []corev1.PodAffinityTerm
	var soft []corev1.WeightedPodAffinityTerm
	if p := a.PodAffinity; p != nil {
		terms = append(terms, p.RequiredDuringSchedulingIgnoredDuringExecution...)
		soft = append(soft, p.PreferredDuringSchedulingIgnoredDuringExecution...)
	}
	if p := a.PodAntiAffinity; p != nil {
		terms = append(terms, p.RequiredDuringSchedulingIgnoredDuringExecution...)
		soft = append(soft, p.PreferredDuringSchedulingIgnoredDuringExecution...)
	}
	for _, weighted := range soft {
		terms = append(terms, weighted.PodAffinityTerm)
	}
	return terms
}

// selectsNamespaces holds for a term that picks namespaces by their labels; an empty selector
// picks them all.
func selectsNamespaces(term corev1.PodAffinityTerm) bool {
	return term.NamespaceSelector != nil && !isEmpty(term.NamespaceSelector)
}

func isEmpty(s *metav1.LabelSelector) bool { return len(s.MatchLabels)+len(s.MatchExpressions) == 0 }
