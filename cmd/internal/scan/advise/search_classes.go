package advise

import (
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file looks for another class in which the Pods of a workload would run. The choice is left to a person, because a
// class stands for more than its nodes show.

// followsRelease reports whether the workload's release has a class. No fix changes that class, because it would also
// move the other workloads of the release.
func (s *search) followsRelease() bool {
	return s.workload.Release != nil && policy.OfRelease(s.workload.Release).Class != ""
}

// otherClasses returns the classes that could replace those of the workload, and that its namespace may use.
func (s *search) otherClasses() []*affinityclass.Class {
	if s.followsRelease() {
		return nil
	}

	policies := s.Cluster.Policy()
	return slices.DeleteFunc(s.CurrentFirst(s.workload.Workload, classref.Usable(s.nsPolicy, policies)), func(class *affinityclass.Class) bool {
		return slices.Contains(s.source.Facts().Classes, class.Name()) || !classref.Works(class, s.nsPolicy, policies, s.StartedNodes(), nil)
	})
}

// otherClass lists the other classes in which the Pods would run, for a workload that has a class.
func (s *search) otherClass() []fix.Fix {
	if !s.fact.Limit.HasClasses() {
		return nil
	}
	return s.nameOneOf(s.otherClasses())
}

// nameOneOf lists those of the classes in which the Pods would run.
func (s *search) nameOneOf(classes []*affinityclass.Class) []fix.Fix {
	if fitting := s.keepFitting(classes); len(fitting) > 0 {
		return s.choose(fitting)
	}
	return nil
}

// fittingClasses returns the other classes in which the Pods would run.
func (s *search) fittingClasses() []*affinityclass.Class { return s.keepFitting(s.otherClasses()) }

// keepFitting returns those of the first maxTrials classes in which the workload's Pods would run.
func (s *search) keepFitting(classes []*affinityclass.Class) []*affinityclass.Class {
	return slices.DeleteFunc(slices.Clone(classes[:min(len(classes), maxTrials)]), func(class *affinityclass.Class) bool {
		return !s.knowsVolumes(s.workload.Workload) || !s.MayOffer(s.source, class) || !s.runsIn(class)
	})
}

// chooseFullClass returns the fix for Pods that no node suits, if the classes that they need have no room for all of them
// now. Without such a class, they would not start even after room is freed.
func (s *search) chooseFullClass() []fix.Fix {
	w, remedy := s.workload.Workload, s.fact.Remedy
	classes := slices.DeleteFunc(slices.Clone(remedy.Suitable), func(class *affinityclass.Class) bool {
		return !s.knowsVolumes(w) || s.strandsVolume(w, nodelimit.Limit{Classes: []*affinityclass.Class{class}})
	})
	if len(classes) == 0 || remedy.Forbidden != nil || s.followsRelease() {
		return nil
	}
	return []fix.Fix{s.choose(classes)[0].WithRisk("some Pods may then still have to wait for room")}
}

func isExclusive(class *affinityclass.Class) bool { return len(class.ExclusiveTaints()) > 0 }

// choose returns the fix that leaves the choice of a class to a person. Without classes, the fix points to the command
// that lists them.
func (s *search) choose(classes []*affinityclass.Class) []fix.Fix {
	if s.followsRelease() {
		return nil
	}

	// The owner that names the present class may be below the workload.
	named := s.workload.editable()
	if owner := s.source.Facts().ClassOwner; owner != nil && !s.workload.isPod() && verdict.FixObject(owner) != named.Object {
		named = fixbuilder.Workload{Object: verdict.FixObject(owner), Source: fixbuilder.SourceOf(owner, s.workload.Release)}
	}
	podNamesClass := s.own.Annotations[policy.ClassAnnotation] != ""
	naming := named.NameClass("", podNamesClass)
	naming.LeavesClass = len(s.ownClasses()) > 0
	if lacksGrant := s.fact.Remedy.Forbidden != nil; lacksGrant {
		return []fix.Fix{s.workload.thenReplacePending(named.ReplaceClass(naming))}
	}

	choice := named.ChooseClass(naming, classes)
	if choice.LeavesClass {
		choice = choice.If("if it may leave " + s.fact.Limit.String())
	}
	var reserved []string
	hasTolerations := false
	for _, class := range classes {
		hasTolerations = hasTolerations || len(class.Scheduling().Tolerations) > 0
		if isExclusive(class) {
			reserved = append(reserved, class.Name())
		}
	}
	switch {
	case s.injects():
	case hasTolerations:
		choice.Also = "also select the nodes of that class, and copy its tolerations"
	default:
		choice.Also = "also select the nodes of that class"
	}
	if len(reserved) > 0 {
		choice.Remark = "the nodes of " + fixbuilder.ListClasses(reserved) + " are reserved"
	}
	return []fix.Fix{s.workload.thenReplacePending(choice)}
}

// runsIn reports whether the workload's Pods would run in another class.
func (s *search) runsIn(class *affinityclass.Class) bool {
	pod := s.own.DeepCopy()
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name())
	if s.injects() {
		return s.runs(pod)
	}

	// Without injection, the author has to replace the constraints of the old class with those of the new one.
	for _, old := range s.fact.Limit.Classes {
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
	return s.runs(pod)
}
