package advise

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
)

// This file finds the classes that a fix can recommend.

// usableClasses returns the classes that the Pod's namespace may use.
func (a *adviser) usableClasses() []*affinityclass.Class {
	if a.Tenancy.Restricted {
		return classref.Usable(a.Tenancy, a.Policy)
	}
	// Without an allow-list, any class is a candidate. Only the cache has them all: if a.Policy was read live, it
	// has only the named and the allowed classes.
	return classref.Usable(a.Tenancy, a.Caches.Policy)
}

// maxComparedClasses limits the classes for which the nodes are searched.
const maxComparedClasses = 16

// suitableClasses returns the usable classes that suit the Pod's platform, constraints and devices. It
// ignores volumes, because those of the other replicas may be elsewhere. fits is false if there is no class,
// or if the Pod requests a device that the nodes of no class have.
func (a *adviser) suitableClasses() (classes []*affinityclass.Class, fits bool) {
	classes = a.usableClasses()
	isTooExpensive := a.isLarge() || len(classes) > maxComparedClasses
	if isTooExpensive {
		return classes, len(classes) > 0
	}

	// The Pod's OS and architecture are essential. Each later criterion is skipped if no class meets it.
	classes = slices.DeleteFunc(classes, func(class *affinityclass.Class) bool {
		return a.planEdit([]*affinityclass.Class{class}, withInjection).removesPlatform()
	})
	if len(classes) == 0 {
		return nil, false
	}

	// Prefer the classes that the Pod's own constraints do not rule out.
	pod := a.unpinned // a copy of the Pod as written, without the name of a node that it may not use
	asked := affinityclass.Ask(pod.Spec.Constraints)
	classes, keepsConstraints := narrow(classes, func(class *affinityclass.Class) bool { return !asked.Avoids(class) })
	if !keepsConstraints {
		pod.Spec.Constraints = affinityclass.Constraints{} // the fix removes them
	}

	// The steps below search the nodes. They never drop the last class, and only a missing device makes fits false.
	if len(classes) == 1 && len(a.devices()) == 0 {
		return classes, true
	}

	// Prefer the classes with a node for the Pod. An empty class may be a pool that has scaled to zero, so it remains
	// a candidate.
	hasNodeForPod := func(class *affinityclass.Class) bool { return a.hasNodeFor(&pod, class) }
	classes, _ = narrow(classes, func(class *affinityclass.Class) bool {
		return hasNodeForPod(class) || !slices.ContainsFunc(a.nodes(), class.Has)
	})
	if len(a.devices()) == 0 || len(a.nodes()) == 0 {
		return classes, true // there is no device to look for, or no known node to look at
	}

	// The Pod requests devices, and only an existing node can show that a class has them. Narrow again, this time
	// without the exception for empty classes.
	classes, someClassHasDevices := narrow(classes, hasNodeForPod)
	return classes, someClassHasDevices
}

// narrow returns the classes that meet a criterion. If none does, it returns all of them, and false.
func narrow(classes []*affinityclass.Class, suits func(*affinityclass.Class) bool) ([]*affinityclass.Class, bool) {
	left := slices.DeleteFunc(slices.Clone(classes), func(class *affinityclass.Class) bool { return !suits(class) })
	if len(left) == 0 {
		return classes, false
	}
	return left, true
}

// classFixes returns the fixes that put the Pod into one of the suitable classes. old is the class that it
// replaces, if any.
//
// A verdict sees only one Pod, which is too little to pick a class, so the fix normally leaves the choice to a person.
// It names a class only if the allow-list has no other, and the nodes of that class are not reserved.
func (a *adviser) classFixes(suitable []*affinityclass.Class, old string) []fix.Fix {
	hasNoChoice := a.Tenancy.Restricted && len(a.usableClasses()) == 1
	if hasNoChoice && len(suitable) == 1 && len(suitable[0].ExclusiveTaints()) == 0 {
		return a.moveFixes(suitable[0], old)
	}
	return []fix.Fix{a.chooseFix(suitable, old)}
}

// chooseFix returns the fix that leaves the choice among classes to a person. old is the class to replace, or "".
func (a *adviser) chooseFix(classes []*affinityclass.Class, old string) fix.Fix {
	if len(classes) == 0 {
		return fix.Fix{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create or allow a class that suits it"}
	}

	var names, selectors []string
	for _, class := range classes {
		names = append(names, class.Name())
		selectors = append(selectors, fmt.Sprintf("%s (%s)", class.Name(), message.Quoted(class.String())))
	}

	// Naming a first class has no effect unless injection or an application's chart applies that class. Without either,
	// the workload must select the nodes of a class itself.
	if old == "" && !a.wouldGetNamedClass() && !a.isOfApplication() {
		field := a.workload.Path(affinityclass.NodeSelectorField)
		text := "select the nodes of a class that suits it in " + field + ": " + fixbuilder.ListClasses(selectors)
		return a.workload.Edit(fix.Fix{Kind: fix.ChooseClass, Actor: fix.User, Field: field, Text: text}, nil) // no patch
	}

	// Do not advise replacing a default, because it is right for the namespace's other Pods.
	replaced := old
	if a.Classes.Origins[old] == gather.FromDefault {
		replaced = ""
	}
	// ChooseClass takes from this fix only who names the class and where, so any of the classes will do.
	example := a.nameClass(classes[0], replaced)
	return a.namingWorkload().ChooseClass(example, names)
}

// isDefault reports whether one of the Pod's classes is a default, either its own or that of its release.
func (a *adviser) isDefault(class string) bool {
	origin := a.Classes.Origins[class]
	if origin == gather.FromRelease {
		return fixbuilder.HasDefaultClass(firstRelease(a.Description))
	}
	return origin == gather.FromDefault
}

// leaveDefault returns the fixes that keep the Pod's own constraints, and replace the default class that they
// conflict with. It returns nil if the allow-list rules out those constraints too.
func (a *adviser) leaveDefault(defaultClass string) []fix.Fix {
	ofRelease := a.Classes.Origins[defaultClass] == gather.FromRelease
	asked := affinityclass.Ask(a.written.Spec.Constraints)
	usable := a.usableClasses()

	// A class is compatible if the Pod's constraints allow some of its nodes, and satisfied if they allow no others.
	// A pinned Pod is offered no class. The fixes are, from best to worst:
	//  1. Name a satisfied class, which takes no node away from any replica.
	//  2. Opt out of the default, unless the namespace has an allow-list.
	//  3. Name a compatible class.
	var satisfied, compatible []*affinityclass.Class
	for _, class := range usable[:min(len(usable), maxComparedClasses)] {
		if a.isPinned() || asked.Avoids(class) {
			continue
		}
		compatible = append(compatible, class)
		if len(asked.Breaks(class)) == 0 {
			satisfied = append(satisfied, class)
		}
	}

	switch {
	case len(satisfied) == 1 && (ofRelease || a.isOfApplication()):
		return []fix.Fix{a.nameClassOfRelease(satisfied[0].Name())}
	case len(satisfied) == 1:
		return []fix.Fix{a.workload.Annotate(satisfied[0].Name())}
	case len(satisfied) > 1:
		return []fix.Fix{a.chooseFix(satisfied, defaultClass)}
	case !a.Tenancy.Restricted:
		return fixbuilder.LeaveDefault(a.Namespace, ofRelease)
	case len(compatible) > 0:
		return []fix.Fix{a.chooseFix(compatible, defaultClass)}
	}
	return nil
}

// hasNodeFor reports whether a node that is not reserved suits the Pod's constraints, tolerations and
// devices. If class is not nil, the node must also be in that class. Free capacity is ignored, because it changes.
func (a *adviser) hasNodeFor(pod *decoded.Pod, class *affinityclass.Class) bool {
	// Collect the Pod's tolerations, and those that the class would add, in a scratch Pod.
	tolerant := &corev1.Pod{Spec: corev1.PodSpec{Tolerations: pod.Spec.Tolerations}}
	if class != nil {
		injection, _ := affinityclass.Inject(tolerant, class) // without constraints, nothing conflicts
		injection.Apply(tolerant)
	}
	matcher := nodeMatcher{required: nodeaffinity.GetRequiredNodeAffinity(decoded.Core(pod)), devices: a.devices(), tolerations: tolerant.Spec.Tolerations}

	return slices.ContainsFunc(a.nodes(), func(node *corev1.Node) bool {
		isInClass := class == nil || class.Has(node)
		isReserved := slices.ContainsFunc(a.Reserved, func(reserved *affinityclass.Class) bool { return reserved.Has(node) })
		return isInClass && !isReserved && matcher.match(node) == noMismatch
	})
}

// reserverOfAllNodes returns an exclusive class if every node of the Pod's classes is reserved for other
// namespaces. It returns nil if the Pod has no class, or if its classes have no node.
func (a *adviser) reserverOfAllNodes() *affinityclass.Class {
	if len(a.Compiled) == 0 {
		return nil
	}

	var reserver *affinityclass.Class
	for _, node := range a.nodes() {
		isOutsidePodClasses := slices.ContainsFunc(a.Compiled, func(class *affinityclass.Class) bool { return !class.Has(node) })
		if isOutsidePodClasses {
			continue
		}
		at := slices.IndexFunc(a.Reserved, func(class *affinityclass.Class) bool { return class.Has(node) })
		if at < 0 {
			return nil // the Pod may use this node
		}
		reserver = a.Reserved[at]
	}
	return reserver
}
