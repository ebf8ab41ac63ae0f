package preview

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

// Seen notes what of a dump, and of what was asked of it, bears on others, to tell what an
// answer had to do without: a part must not be taken for the whole. Nil is that of a cluster,
// which keeps nothing back.
type Seen struct {
	peopled   map[string]bool // namespaces that have a Pod in it, or are asked about
	wanted    map[string]bool // PriorityClasses that are asked about
	selecting bool            // some namespaceSelector was met
	pods      bool            // Pods are asked about, not Machines alone
}

// NewSeen has seen nothing.
func NewSeen() *Seen { return &Seen{peopled: map[string]bool{}, wanted: map[string]bool{}} }

// Whole are the kinds that a State keeps whole whose lacks are told.
func Whole() []schema.GroupKind { return []schema.GroupKind{state.Namespace, state.PriorityClass} }

// Object notes an object of the dump.
func (s *Seen) Object(_ schema.GroupKind, object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if !ok || s == nil {
		return
	}
	s.peopled[pod.Namespace] = true
	// Of a Pod that is placed only its required anti-affinity bears on others.
	if a := pod.Spec.Affinity; a != nil && a.PodAntiAffinity != nil {
		s.selecting = s.selecting || slices.ContainsFunc(a.PodAntiAffinity.RequiredDuringSchedulingIgnoredDuringExecution, selects)
	}
}

// Asked notes a Pod that is to be placed.
func (s *Seen) Asked(pod *corev1.Pod) {
	if s == nil {
		return
	}
	s.pods = true
	s.peopled[pod.Namespace] = true
	if pod.Spec.PriorityClassName != "" && pod.Spec.Priority == nil {
		s.wanted[pod.Spec.PriorityClassName] = true
	}
	s.selecting = s.selecting || slices.ContainsFunc(termsOf(pod.Spec.Affinity), selects)
}

// Class notes the PriorityClass of a Pod that is yet to be made; empty for none.
func (s *Seen) Class(name string) {
	if name != "" && s != nil {
		s.wanted[name] = true
	}
}

// AskedText notes an object whose Pods are to be placed.
func (s *Seen) AskedText(kind schema.GroupKind, namespace string, object []byte) {
	if kind == state.Machine || kind == state.MachineSet {
		s.peopled[namespace] = true
		return
	}
	if template, ok, err := workload.Find(kind, object); ok && err == nil {
		object = template.JSON
	}
	var pod corev1.Pod
	_, _ = state.Decode(object, &pod) // whoever places it says what is wrong with it
	pod.Namespace = namespace
	s.Asked(&pod)
}

// Missing says, a sentence each, what the dump lacks that bears on the answer.
func (s *Seen) Missing(dump *state.State) []string {
	if s == nil {
		return nil
	}
	var notes []string
	if dump.Held(state.Pod) == 0 {
		notes = append(notes, "the snapshot has no Pods: every node is taken for empty")
	}
	notes = append(notes, s.unselected(dump)...)
	if lost := lacking(dump, state.PriorityClass, s.wanted); len(lost) > 0 {
		notes = append(notes, fmt.Sprintf("the snapshot lacks %s: priority 0 is assumed", counted("PriorityClass", lost)))
	}
	if s.pods && dump.Held(state.ResourceQuota) == 0 {
		notes = append(notes, "the snapshot has no ResourceQuotas: none is considered")
	}
	return notes
}

// Unsure says whether the dump lacks what every cluster has, and what could take a Pod's place.
// Quotas are not among that: a cluster without any has none in its dump.
func (s *Seen) Unsure(dump *state.State, machinesCountPods bool) bool {
	return s != nil && (dump.Held(state.Pod) == 0 && (s.pods || machinesCountPods) || len(s.unselected(dump)) > 0)
}

// unselected is the part of that by which a term may keep a Pod off a node unseen.
func (s *Seen) unselected(dump *state.State) []string {
	if lost := lacking(dump, state.Namespace, s.peopled); s.selecting && len(lost) > 0 {
		return []string{fmt.Sprintf("the snapshot lacks %s: a namespaceSelector is taken not to match there, unless it matches all", counted("Namespace", lost))}
	}
	return nil
}

// lacking are the names of which the dump has no object, sorted.
func lacking(dump *state.State, kind schema.GroupKind, names map[string]bool) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(names)), func(name string) bool {
		_, has := state.Object[client.Object](dump, kind, types.NamespacedName{Name: name})
		return has
	})
}

// counted names a few.
func counted(kind string, names []string) string { return kind + " " + output.Some(names, 4) }

func termsOf(a *corev1.Affinity) []corev1.PodAffinityTerm {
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

// selects holds for a term that picks namespaces by their labels; an empty selector
// picks them all.
func selects(term corev1.PodAffinityTerm) bool {
	return term.NamespaceSelector != nil && !isEmpty(term.NamespaceSelector)
}

func isEmpty(s *metav1.LabelSelector) bool { return len(s.MatchLabels)+len(s.MatchExpressions) == 0 }
