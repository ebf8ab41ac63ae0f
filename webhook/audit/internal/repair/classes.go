package repair

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// otherClasses returns the other classes that the workload may name. A release's class also applies to its other
// workloads, so it is left alone.
func (f *Search) otherClasses() []*affinityclass.Class {
	if f.Limit.IsEmpty() || f.Release != nil && policy.OfRelease(f.Release).Class != "" {
		return nil
	}
	policies := f.Policy
	usable := classref.Usable(policies.Tenancy(f.Target.Namespace), policies)
	return slices.DeleteFunc(usable, func(class *affinityclass.Class) bool { return slices.Contains(f.Classes, class.Name()) })
}

// OtherClass finds the other classes in which the Pods would run. It chooses one only if the namespace's
// allow-list leaves no other.
func (f *Search) OtherClass() (found []fix.Fix) {
	var names []string
	others := f.otherClasses()
	for _, class := range others[:min(len(others), maxTrials)] {
		if fixes := f.nameClass(class); fixes != nil {
			names, found = append(names, class.Name()), fixes
		}
	}
	restricted := f.Policy.Tenancy(f.Target.Namespace).Restricted
	if len(names) == 1 && restricted && len(others) <= maxTrials {
		return found
	}
	return f.chooseAmong(names, "")
}

// ClassWithResource lists the classes whose nodes have a resource that the Pod's class lacks, although it would
// not run there now.
func (f *Search) ClassWithResource(resource corev1.ResourceName) []fix.Fix {
	provides := func(has func(*corev1.Node) bool) bool {
		return slices.ContainsFunc(f.Nodes, func(node *corev1.Node) bool { return has(node) && !node.Status.Allocatable.Name(resource, "").IsZero() })
	}
	if provides(f.Limit.Has) {
		return nil // it needs more than a node has
	}
	var names []string
	for _, class := range f.otherClasses() {
		if provides(class.Has) {
			names = append(names, class.Name())
		}
	}
	return f.chooseAmong(names, "; it may have to wait for a free "+string(resource))
}

// chooseAmong returns the fix that leaves the choice of a class to a person, or nil if there are no names.
func (f *Search) chooseAmong(names []string, caveat string) []fix.Fix {
	if len(names) == 0 {
		return nil
	}
	w := f.Target
	choice := w.ChooseClass(w.NameClass(names[0], f.Own.Annotations[policy.ClassAnnotation] != "", false), names)
	choice.Text = fmt.Sprintf("if it may leave %s, %s", f.Limit, choice.Text)
	if !f.Injects {
		choice.Text += "; also select the nodes of that class"
	}
	choice.Text += caveat
	return []fix.Fix{choice}
}

// nameClass returns the fix that moves the workload to a class, if its Pods would run there.
func (f *Search) nameClass(class *affinityclass.Class) []fix.Fix {
	pod, text := f.Own.DeepCopy(), fmt.Sprintf("use class %q", class.Name())
	onOwner := pod.Annotations[policy.ClassAnnotation] == "" && f.Target.Kind != state.Pod.Kind
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name())
	if !f.Injects {
		platform := platformOf(pod)
		for _, old := range f.Limit.Classes {
			constraints.RemoveClass(pod, old, true)
		}
		added, err := affinityclass.Inject(pod, class)
		if err != nil {
			return nil
		}
		if added != nil {
			(&affinityclass.Injection{NodeSelector: added.NodeSelector, NodeAffinity: added.NodeAffinity, Tolerations: added.Tolerations}).Apply(pod)
			text, onOwner = text+" and select its nodes", false
		}
		// The old class may select the platform too, so that constraint may be the author's own.
		after := platformOf(pod)
		if slices.ContainsFunc(platform, func(constraint string) bool { return !slices.Contains(after, constraint) }) {
			return nil
		}
	}
	found := f.edit(fix.NameClass, text, pod)
	if found != nil && onOwner { // this restarts no running Pod
		return []fix.Fix{f.ThenReplacePending(f.Target.NameClass(class.Name(), false, f.ownerNamesClass()))}
	}
	return found
}

// platformOf returns the node constraints of a Pod on its platform, as text.
func platformOf(pod *corev1.Pod) (constraints []string) {
	for key, value := range pod.Spec.NodeSelector {
		if fixbuilder.IsPlatformLabel(key) {
			constraints = append(constraints, key+"="+value)
		}
	}
	if required := requiredNodeAffinity(pod); required != nil {
		for _, term := range required.NodeSelectorTerms {
			for _, r := range term.MatchExpressions {
				if fixbuilder.IsPlatformLabel(r.Key) {
					constraints = append(constraints, r.String())
				}
			}
		}
	}
	return constraints
}
