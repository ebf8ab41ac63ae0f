package advise

import (
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file finds the classes that a fix can recommend.

// usableClasses returns the classes whose nodes the Pod's namespace may use.
func (a *adviser) usableClasses() []*affinityclass.Class {
	// Without a list of allowed classes, any class is a candidate. Only the cache has them all: if a.Policy was read live, it
	// has only the named and the allowed classes.
	policies := a.Policy
	if !a.NamespacePolicy.Restricted {
		policies = a.Caches.Policy
	}

	classes := classref.Usable(a.NamespacePolicy, policies)
	if len(classes) > maxComparedClasses {
		return classes
	}
	return slices.DeleteFunc(classes, func(class *affinityclass.Class) bool {
		return !classref.Works(class, a.NamespacePolicy, a.Policy, a.nodes(), nil)
	})
}

// workingClasses returns those of the classes in which a Pod would get a node, without wasting its devices.
func (a *adviser) workingClasses(pod decoded.Pod, classes []*affinityclass.Class) []*affinityclass.Class {
	asked := affinityclass.NewChecker(pod.Spec.Constraints)
	withoutClass := matcherFor(a.WithPod(pod, nil))
	selects := func(node *corev1.Node) bool { return withoutClass.match(node) != lacksLabels }

	return slices.DeleteFunc(slices.Clone(classes), func(class *affinityclass.Class) bool {
		matcher := *withoutClass
		matcher.tolerations = withTolerationsOf(class, matcher.tolerations)
		suits := func(node *corev1.Node) bool { return matcher.match(node) == noMismatch }
		wastesDevices := len(a.devices()) == 0 && classref.WastesDevices(class, a.NamespacePolicy, a.Policy, a.nodes(), selects)
		return wastesDevices || asked.ConflictsWith(class) || !classref.Works(class, a.NamespacePolicy, a.Policy, a.nodes(), suits)
	})
}

// withTolerationsOf returns the tolerations together with those that a class adds.
func withTolerationsOf(class *affinityclass.Class, tolerations []corev1.Toleration) []corev1.Toleration {
	pod := &corev1.Pod{Spec: corev1.PodSpec{Tolerations: tolerations}}
	injection, _ := affinityclass.Inject(pod, class) // without constraints, nothing conflicts
	injection.Apply(pod)
	return pod.Spec.Tolerations
}

// maxComparedClasses limits the classes for which the nodes are searched.
const maxComparedClasses = 16

// suitableClasses returns the usable classes that have a node for the Pod, or else those that would have one without
// the Pod's node constraints. It ignores volumes, because those of the other replicas may be elsewhere.
func (a *adviser) suitableClasses() []*affinityclass.Class {
	classes := a.usableClasses()
	if a.isLarge() || len(classes) > maxComparedClasses {
		return classes
	}

	classes = slices.DeleteFunc(classes, func(class *affinityclass.Class) bool {
		// Only an existing node can show that a class has a device.
		mayLackDevices := len(a.devices()) > 0 && len(a.nodes()) > 0 && !class.ScalesFromZero() && !slices.ContainsFunc(a.nodes(), class.Has)
		return mayLackDevices || a.planEdit([]*affinityclass.Class{class}, withInjection).removesPlatform()
	})
	if working := a.workingClasses(a.unpinned, classes); len(working) > 0 {
		return working
	}

	// The program may not run without its OS and architecture, so those stay.
	relaxed := a.unpinned
	relaxed.Spec.Constraints = affinityclass.Constraints{NodeSelector: maps.Clone(relaxed.Spec.NodeSelector)}
	maps.DeleteFunc(relaxed.Spec.NodeSelector, func(key, _ string) bool { return !fixbuilder.IsPlatformLabel(key) })
	return a.workingClasses(relaxed, classes)
}

// firstClassFixes returns the fixes that put a Pod without a class into one of the suitable classes.
//
// A verdict sees only one Pod, which is too little to pick a class, so the fix normally leaves the choice to a person.
// It names a class only if the list of allowed classes has no other, and the nodes of that class are not reserved.
func (a *adviser) firstClassFixes(suitable []*affinityclass.Class) []fix.Fix {
	hasNoChoice := len(a.usableClasses()) == 1
	if hasNoChoice && len(suitable) == 1 && len(suitable[0].ExclusiveTaints()) == 0 {
		return a.moveFixes(suitable[0], "")
	}
	return []fix.Fix{a.chooseSuitable(suitable, "")}
}

// chooseSuitable is chooseFix for the result of suitableClasses, in which the Pod may have to give up a constraint.
func (a *adviser) chooseSuitable(suitable []*affinityclass.Class, old string) fix.Fix {
	choice := a.chooseFix(suitable, old)
	wereCompared := len(suitable) > 0 && len(suitable) <= maxComparedClasses && !a.isLarge()
	if wereCompared && len(a.workingClasses(a.unpinned, suitable)) == 0 {
		choice.Also = fixbuilder.RemoveExcludingConstraints
	}
	return choice
}

// chooseFix returns the fix that leaves the choice among classes to a person. old is the class to replace, or "".
func (a *adviser) chooseFix(classes []*affinityclass.Class, old string) fix.Fix {
	if len(classes) == 0 {
		if a.NamespacePolicy.Restricted {
			return fix.Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: "create or allow a class that suits it"}
		}
		return fix.Fix{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create a class that suits it"}
	}

	// Naming a first class has no effect unless injection or an application's chart applies that class. Without either,
	// the workload must select the nodes of a class itself.
	if old == "" && !a.wouldGetNamedClass() && !a.isOfApplication() {
		return a.workload.SelectNodesOfClass(classes)
	}

	return a.namingWorkload().ChooseClass(a.exampleNaming(classes[0], old), classes)
}

// exampleNaming returns a fix that shows who names a class instead of old, and where. Any class will do as the example.
func (a *adviser) exampleNaming(class *affinityclass.Class, old string) fix.Fix {
	// Do not advise replacing a default, because it is right for the namespace's other Pods.
	if a.Classes.Origins[old] == gather.FromDefault {
		old = ""
	}
	return a.nameClass(class, old)
}

// isDefault reports whether one of the Pod's classes is a default, either its own or that of its release.
func (a *adviser) isDefault(class string) bool {
	origin := a.Classes.Origins[class]
	if origin == gather.FromRelease {
		return fixbuilder.HasDefaultClass(firstRelease(a.Description))
	}
	return origin == gather.FromDefault
}

// inheritsFrom returns the owner whose annotation names one of the Pod's classes, unless that owner has the Pod's
// template. An inherited class also applies to other Pods, and the Pod's author may not know of it.
func (a *adviser) inheritsFrom(class string) *lineage.Object {
	owner := classOwner(a.Description)
	if owner == nil || a.Owners.Named().Class != class {
		return nil
	}

	for _, chain := range a.Owners.Workloads {
		direct := chain.Owners[0]
		controlsDirect := len(chain.Owners) > 1 && chain.Owners[1] == owner && templateOwners[direct.Kind] == owner.Kind
		if workload.Path(owner.GroupKind) != "" && (direct == owner || controlsDirect) {
			return nil
		}
	}
	return owner
}

// templateOwners maps a built-in kind to the kind from which it copies its Pod template.
var templateOwners = map[string]string{"ReplicaSet": "Deployment", "Job": "CronJob"}

// lacksDevices reports whether the Pod requests devices, and would get no node in a class whatever its constraints are.
func (a *adviser) lacksDevices(class *affinityclass.Class) bool {
	relaxed := a.unpinned
	relaxed.Spec.Constraints = affinityclass.Constraints{}
	return len(a.devices()) > 0 && len(a.workingClasses(relaxed, []*affinityclass.Class{class})) == 0
}

// leaveClass returns the fixes that keep the Pod's own constraints, and replace the class that they conflict with.
func (a *adviser) leaveClass(class string) []fix.Fix {
	if a.isDefault(class) {
		return a.leaveDefault(class)
	}

	// The class of a release applies whatever an annotation names.
	onlyAnnotationApplies := len(a.Compiled) == 1 && a.Classes.Origins[class] == gather.FromAnnotation && !a.Classes.Awaited
	if !onlyAnnotationApplies {
		return nil
	}

	satisfied, _ := a.otherClasses()
	switch {
	case len(satisfied) == 0:
		return nil
	case a.inheritsFrom(class) != nil:
		return []fix.Fix{a.overrideInherited(satisfied)}
	case len(satisfied) == 1:
		return []fix.Fix{a.nameClass(satisfied[0], class)}
	}
	return []fix.Fix{a.chooseFix(satisfied, class)}
}

// overrideInherited returns the fix that names one of the classes on the Pod itself. Another class on the owner would
// move the owner's other Pods too. The fix has no patch, because an operator or a program writes such a Pod.
func (a *adviser) overrideInherited(classes []*affinityclass.Class) fix.Fix {
	place := " in the Pod template that has the constraint"
	if standsAlone(a.Description) {
		place = " on this Pod"
	}

	var names []string
	for _, class := range classes {
		names = append(names, class.Name())
	}
	value := "=" + names[0]
	if len(names) > 1 {
		value = " to a class of your choice (" + fixbuilder.ListClasses(names) + ")"
	}
	return fix.Fix{Kind: fix.NameClass, Actor: fix.User, Text: "set the annotation " + policy.ClassAnnotation + value + place}
}

// otherClasses returns the usable classes that the Pod could have with its own constraints. A class is compatible if
// one of its nodes suits the Pod, and satisfied if the Pod's constraints allow no others. A pinned Pod gets none.
func (a *adviser) otherClasses() (satisfied, compatible []*affinityclass.Class) {
	if a.isPinned() {
		return nil, nil
	}

	asked := affinityclass.NewChecker(a.written.Spec.Constraints)
	usable := a.usableClasses()
	compatible = a.workingClasses(a.written, usable[:min(len(usable), maxComparedClasses)])
	for _, class := range compatible {
		if len(asked.Violations(class)) == 0 {
			satisfied = append(satisfied, class)
		}
	}
	return satisfied, compatible
}

// leaveDefault is leaveClass for a default. It returns nil if the list of allowed classes rules out the Pod's
// constraints too. The fixes are, from best to worst:
//  1. Name a satisfied class, which takes no node away from any replica.
//  2. Opt out of the default, unless the namespace has a list of allowed classes.
//  3. Name a compatible class.
func (a *adviser) leaveDefault(defaultClass string) []fix.Fix {
	ofRelease := a.Classes.Origins[defaultClass] == gather.FromRelease
	satisfied, compatible := a.otherClasses()

	switch {
	case len(satisfied) == 1 && (ofRelease || a.isOfApplication()):
		return []fix.Fix{a.nameClassOfRelease(satisfied[0].Name())}
	case len(satisfied) == 1:
		return []fix.Fix{a.workload.Annotate(satisfied[0].Name())}
	case len(satisfied) > 1:
		return []fix.Fix{a.chooseFix(satisfied, defaultClass)}
	case !a.NamespacePolicy.Restricted:
		return fixbuilder.LeaveDefault(a.Namespace, ofRelease)
	case len(compatible) > 0:
		return []fix.Fix{a.chooseFix(compatible, defaultClass)}
	}
	return nil
}

// hasNodeFor reports whether a node that is not reserved suits the Pod's constraints, tolerations and
// devices. Free capacity is ignored, because it changes.
func (a *adviser) hasNodeFor(pod *decoded.Pod) bool {
	matcher := nodeMatcher{required: nodeaffinity.GetRequiredNodeAffinity(pod.Core()), devices: a.devices(), tolerations: pod.Spec.Tolerations}
	return slices.ContainsFunc(a.nodes(), func(node *corev1.Node) bool {
		isReserved := slices.ContainsFunc(a.Reserved, func(reserved *affinityclass.Class) bool { return reserved.Has(node) })
		return !isReserved && matcher.match(node) == noMismatch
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
		if !isInEveryClass(a.Compiled, node) {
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
