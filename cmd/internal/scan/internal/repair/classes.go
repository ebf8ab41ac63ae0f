package repair

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file looks for another class in which the Pods of a workload would run.

// followsRelease reports whether the workload's release has a class. No fix changes that class, because it would also
// move the other workloads of the release.
func (f *Search) followsRelease() bool {
	return f.Release != nil && policy.OfRelease(f.Release).Class != ""
}

// otherClasses returns the classes that could replace those of the workload.
func (f *Search) otherClasses() []*affinityclass.Class {
	if f.followsRelease() {
		return nil
	}

	nsPolicy := f.Policy.NamespacePolicy(f.Target.Namespace)
	return slices.DeleteFunc(f.Sort(classref.Usable(nsPolicy, f.Policy)), func(class *affinityclass.Class) bool {
		return slices.Contains(f.Classes, class.Name()) || !classref.Works(class, nsPolicy, f.Policy, f.Nodes, nil)
	})
}

// NameOneOf is like OtherClass for the given classes. It also serves a workload that has no class.
func (f *Search) NameOneOf(classes []*affinityclass.Class) []fix.Fix {
	return f.chooseAmong(f.keepFitting(slices.Clone(classes)))
}

// OtherClass lists the other classes in which the Pods would run. The choice is left to a person, because a class
// stands for more than its nodes show.
func (f *Search) OtherClass() []fix.Fix {
	if !f.Limit.HasClasses() {
		return nil
	}
	return f.chooseAmong(f.FittingClasses())
}

// FittingClasses returns the other classes in which the Pods would run.
func (f *Search) FittingClasses() []*affinityclass.Class { return f.keepFitting(f.otherClasses()) }

// keepFitting returns those of the first maxTrials classes in which the workload's Pods would run. It overwrites the
// slice that it gets.
func (f *Search) keepFitting(classes []*affinityclass.Class) []*affinityclass.Class {
	tried := classes[:min(len(classes), maxTrials)]
	return slices.DeleteFunc(tried, func(class *affinityclass.Class) bool { return !f.MayOffer(class) || !f.runsIn(class) })
}

func isExclusive(class *affinityclass.Class) bool { return len(class.ExclusiveTaints()) > 0 }

func hasTolerations(class *affinityclass.Class) bool { return len(class.Scheduling().Tolerations) > 0 }

// isReserved reports whether a node belongs to an exclusive class other than the given ones.
func (f *Search) isReserved(node *corev1.Node, own ...*affinityclass.Class) bool {
	return slices.ContainsFunc(f.Policy.Exclusive(), func(class *affinityclass.Class) bool { return class.Has(node) && !slices.Contains(own, class) })
}

// chooseAmong returns the fix that leaves the choice of a class to a person, or nil if there are no classes.
func (f *Search) chooseAmong(classes []*affinityclass.Class) []fix.Fix {
	if len(classes) == 0 {
		return nil
	}
	return f.Choose(classes)
}

// Choose is like chooseAmong. Without classes, its fix points to the command that lists them.
func (f *Search) Choose(classes []*affinityclass.Class) []fix.Fix {
	if f.followsRelease() {
		return nil
	}

	var reserved []string
	for _, class := range classes {
		if isExclusive(class) {
			reserved = append(reserved, class.Name())
		}
	}

	podNamesClass := f.Own.Annotations[policy.ClassAnnotation] != ""
	target := f.Target
	if owner := f.ClassOwner; owner != nil && target.Kind != state.Pod.Kind && verdict.FixObject(owner) != target.Object {
		target = fixbuilder.Workload{Object: verdict.FixObject(owner), Source: fixbuilder.SourceOf(owner, f.Release)}
	}
	naming := target.NameClass("", podNamesClass)
	naming.LeavesClass = len(f.ownClasses()) > 0
	if f.LacksGrant {
		return []fix.Fix{f.ThenReplacePending(target.ReplaceClass(naming))}
	}

	choice := target.ChooseClass(naming, classes)
	choice.LeavesClass = naming.LeavesClass
	if choice.LeavesClass {
		choice.Text = fmt.Sprintf("if it may leave %s, %s", f.Limit, choice.Text)
	}
	if !f.Injects {
		choice.Text += "; also select the nodes of that class"
		if slices.ContainsFunc(classes, hasTolerations) {
			choice.Text += ", and copy its tolerations"
		}
	}
	choice = f.ThenReplacePending(choice)
	if len(reserved) > 0 {
		choice.Text += "; the nodes of " + fixbuilder.ListClasses(reserved) + " are reserved"
	}
	return []fix.Fix{choice}
}

// runsIn reports whether the workload's Pods would run in another class.
func (f *Search) runsIn(class *affinityclass.Class) bool {
	pod := f.Own.DeepCopy()
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name())
	if f.Injects {
		return f.Runs(pod)
	}

	// Without injection, the author has to replace the constraints of the old class with those of the new one.
	for _, old := range f.Limit.Classes {
		constraints.RemoveClass(pod, old)
	}
	added, err := affinityclass.Inject(pod, class)
	if err != nil {
		return false
	}
	if added != nil {
		// The author writes only what the Pod needs to run in the class, and not the preferences or the spread.
		written := &affinityclass.Injection{NodeSelector: added.NodeSelector, NodeAffinity: added.NodeAffinity, Tolerations: added.Tolerations}
		written.Apply(pod)
	}
	return f.Runs(pod)
}
