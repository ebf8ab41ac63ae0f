package review

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file chooses the one cause that the denial of a Pod names, and orders its fixes. Nothing here
// affects a verdict, so it may use cached data and labels that a tenant can write.

// adviser holds the situation of a Pod that has a problem.
type adviser struct {
	podReview // a copy, so that the review of a valid Pod can stay on the stack
	policies  *policy.Snapshot
	reserved  []*affinityclass.Class
	workload  fix.Workload
	// written is the Pod as its author wrote it, and unpinned is the same without the name of a node that
	// it may not use.
	written, unpinned Pod
	devices           func() []string
	nodes             func() []*corev1.Node
}

func (p *podReview) newAdviser(policies *policy.Snapshot) *adviser {
	a := &adviser{podReview: *p, policies: policies, reserved: p.reservedClasses(policies), workload: p.editedWorkload(), written: p.request.Pod}
	a.devices, a.nodes = onceOrNothing(p.request.Devices), onceOrNothing(p.options.Nodes)
	if p.injects {
		a.written.edit(p.record.Revert)
	}
	if p.request.Template == nil || p.request.defaulted {
		a.written.Spec.Tolerations = slices.DeleteFunc(slices.Clone(a.written.Spec.Tolerations), a.isAutomatic)
	}
	if p.request.Template == nil && a.isDaemonSet() {
		a.written.setRequiredTerms(nil) // the controller has replaced them with the name of a node
	}
	a.unpinned = a.written
	return a
}

func onceOrNothing[T any](list func() []T) func() []T {
	if list == nil {
		return func() []T { return nil }
	}
	return sync.OnceValue(list)
}

// isAutomatic reports whether the API server or the DaemonSet controller adds a toleration to Pods.
func (a *adviser) isAutomatic(t corev1.Toleration) bool {
	const defaultSeconds = 300
	return strings.HasPrefix(t.Key, "node.kubernetes.io/") && (a.isDaemonSet() || t.TolerationSeconds != nil && *t.TolerationSeconds == defaultSeconds)
}

func (a *adviser) isDaemonSet() bool {
	return a.request.isDaemonSetTemplate() || a.request.ofDaemonSet()
}

// isLarge reports whether the Pod has too many constraints to search for an edit. Its author could
// otherwise make each denial expensive.
func (a *adviser) isLarge() bool {
	const maxElements = 256
	size := len(a.written.Spec.NodeSelector) + len(a.written.Spec.Tolerations) + len(a.written.requiredTerms())
	for _, term := range a.written.requiredTerms() {
		for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			size += 1 + len(r.Values)
		}
	}
	return size > maxElements
}

// explain returns the cause of a Pod's violations, of which first is the most important, and the fixes.
func (a *adviser) explain(first affinityclass.Violation) (string, []Fix) {
	unusable := slices.IndexFunc(a.classes, func(name string) bool {
		class, err := a.policies.Class(name)
		return err != nil || !a.mayUse(class)
	})
	switch {
	case a.tenancy.Missing:
		return missingTenant, byAdmin("restore the Tenant")
	case a.tenancy.Restricted && len(a.tenancy.Allowed) == 0:
		return a.allowedText(), byAdmin("add a class to " + allowListOf(a.request.Namespace, a.tenancy))
	case first.Field == mirrorField:
		return "it is marked as a mirror Pod, whose node constraints the kubelet does not check", byUser("remove " + mirrorField)
	case unusable >= 0:
		return a.explainUnusable(a.classes[unusable])
	case contradictory(a.compiled):
		return a.explainContradiction()
	case a.isLarge():
		return violationText(first), byUser("use fewer node constraints and tolerations, and select only nodes that it may use")
	case first.Field == affinityclass.TolerationsField:
		return a.explainIntrusion(first)
	case len(a.compiled) > 0:
		return a.explainClasses()
	case a.tenancy.Restricted:
		return a.explainFence()
	}
	return violationText(first), a.editFixes(a.planEdit(nil, false), "")
}

// explainPinned is like explain for a Pod that is pinned to a node which it may not use. It does not look
// at that node.
func (a *adviser) explainPinned(pinned affinityclass.Violation) (string, []Fix) {
	if !a.isDaemonSet() {
		a.unpinned.Spec.NodeName = ""
		a.unpinned.deleteRequirements(func(single corev1.NodeSelectorTerm) bool { return len(single.MatchFields) > 0 })
	}
	problem, fixes := a.explain(pinned)
	if a.isDaemonSet() { // the cause is its template, so its Pods on all nodes get one message
		return problem, fixes
	}
	return pinned.Message, fixes
}

// explainUntainted explains the Pod of a DaemonSet on a reserved node that lacks its taints.
func explainUntainted(class *affinityclass.Class) (string, []Fix) {
	return "it selects an untainted node of " + reservedNodes(class.Name()),
		[]Fix{{Kind: fix.TaintNodes, Actor: fix.Admin, Text: fmt.Sprintf("give the nodes of class %q the taint %s", class.Name(), class.ExclusiveTaints()[0])}}
}

func (a *adviser) isPinned() bool {
	return a.written.Spec.NodeName != a.unpinned.Spec.NodeName || !sameTerms(a.written.required(), a.unpinned.required())
}

func (a *adviser) planEdit(classes []*affinityclass.Class, injected bool) *podEdit {
	e := planEdit(a.unpinned, classes, a.reserved, injected)
	e.before = a.written
	return e
}

func (a *adviser) allowedText() string {
	return "namespace " + a.request.Namespace + " allows " + allowedNames(a.tenancy)
}

// explainUnusable explains a class that the namespace may not use.
func (a *adviser) explainUnusable(name string) (string, []Fix) {
	grant := grantClass(a.request.Namespace, name, a.policies)
	if a.tenancy.Allows(name) {
		return fmt.Sprintf("its %s is reserved for the namespaces whose allow-list names it", a.className(name)), []Fix{grant}
	}
	problem := fmt.Sprintf("it names class %q, but %s", quoted(name), a.allowedText())
	class, fits := a.chooseClass(name)
	switch {
	case !fits:
		return problem, []Fix{grant}
	case !a.isLarge() && nearestClass(name, a.tenancy, a.policies) == nil && avoidsAny(a.unpinned.Spec.Constraints, []*affinityclass.Class{class}):
		return problem, append([]Fix{grant}, a.moveFixes(class, name)...) // its own constraints show that it means that class
	}
	return problem, append(a.moveFixes(class, name), grant)
}

// explainContradiction explains classes that have no node in common.
func (a *adviser) explainContradiction() (string, []Fix) {
	first, last := a.compiled[0], a.compiled[len(a.compiled)-1].Name()
	if len(a.compiled) == 2 && a.origins[first.Name()] == fromRelease && a.origins[last] != fromRelease {
		return fmt.Sprintf("its class %q has no node in common with class %q of its release", last, first.Name()), a.moveFixes(first, last)
	}
	return "its owners have classes with no node in common: " + strings.Join(a.classes, ", "),
		byUser("give the owners the same class, or keep only one owner reference")
}

// explainIntrusion explains a toleration that reaches reserved nodes.
func (a *adviser) explainIntrusion(intrusion affinityclass.Violation) (string, []Fix) {
	grant := grantClass(a.request.Namespace, intrusion.Class, a.policies)
	nodes := reservedNodes(intrusion.Class)
	e := a.planEdit(a.compiled, a.injectsClasses())
	switch runtimeClass := a.runtimeClassBehind(e); {
	case a.admittedByKueue():
		return "Kueue admitted it with a toleration for " + nodes, []Fix{changeQueue("avoid those nodes"), grant}
	case runtimeClass != "":
		return fmt.Sprintf("its RuntimeClass %s tolerates the taint of %s", runtimeClass, nodes), []Fix{grant}
	case len(a.devices()) > 0 && !a.hasNodeFor(&e.after, nil):
		return fmt.Sprintf("it requests %s and tolerates the taint of %s", quoted(a.devices()[0]), nodes), []Fix{grant}
	case e.blockedBy != nil:
		return "it selects " + nodes, []Fix{grant}
	}
	return "it tolerates the taint of " + nodes, append(a.editFixes(e, describeClasses(a.compiled)), grant)
}

// explainAddedToleration explains an update that would let an existing Pod reach reserved nodes.
func (a *adviser) explainAddedToleration(intrusion affinityclass.Violation) (string, []Fix) {
	return "the update tolerates the taint of " + reservedNodes(intrusion.Class),
		append(byUser("leave that toleration out"), grantClass(a.request.Namespace, intrusion.Class, a.policies))
}

func reservedNodes(class string) string {
	return fmt.Sprintf("class %q, whose nodes are reserved for other namespaces", class)
}

// explainClasses explains why a Pod does not satisfy its classes.
func (a *adviser) explainClasses() (string, []Fix) {
	class := a.compiled[max(0, slices.IndexFunc(a.compiled, func(c *affinityclass.Class) bool {
		return avoidsAny(a.unpinned.Spec.Constraints, []*affinityclass.Class{c})
	}))]
	byHand, injected := a.planEdit(a.compiled, false), a.planEdit(a.compiled, true)
	selector := "the class's selector"
	if len(a.compiled) > 1 || a.isPinned() {
		selector = describeClasses(a.compiled)
	}
	if byHand.err != nil {
		return byHand.err.Error(), a.editFixes(byHand, selector)
	}
	injects := a.injectsClasses()
	fixes, needsEdit := a.editFixes(byHand, selector), len(injected.fields()) > 0
	if injects && needsEdit {
		fixes = a.editFixes(injected, selector)
	}
	if byHand.conflict() != "" {
		return a.explainConflict(byHand, fmt.Sprintf("%s (%s)", a.className(class.Name()), quoted(class.String())), fixes)
	}

	problem := a.describeMissing()
	switch intrusions := a.checkExclusive(a.policies, a.written.Spec.Tolerations); {
	case needsEdit && injects && len(intrusions) > 0: // injection adds the constraints that it lacks
		return "it tolerates the taint of " + reservedNodes(intrusions[0].Class), fixes
	case needsEdit:
		return problem, fixes
	case a.injects && a.request.ready != nil, injects && a.isDaemonSet():
		return fmt.Sprintf("it was created before %s applied to it", a.className(class.Name())), []Fix{a.recreate()}
	case a.injects && a.isDaemonSet():
		return problem, append([]Fix{a.workload.NameClass(class.Name(), false, false)}, fixes...)
	case a.injects:
		return problem + ", because injection failed or another webhook undid it", append(retry(), fixes...)
	case a.isDaemonSet() || a.request.ready != nil || a.options.Class != "":
		return problem, fixes
	}
	if deliver, ok := a.deliverToPods(); ok {
		return problem, append([]Fix{deliver}, fixes...)
	}
	if a.tenancy.Tenant { // a tenant cannot label its namespace, and the Tenant's default would move other Pods
		return problem, append(fixes, a.enableInjection())
	}
	return problem, append([]Fix{a.enableInjection()}, fixes...)
}

// describeMissing names the constraints that the Pod lacks for the first class that it violates.
func (a *adviser) describeMissing() string {
	asked := affinityclass.Ask(a.written.Spec.Constraints)
	for _, class := range a.compiled {
		missing := labels.Set{}
		for _, violation := range asked.Breaks(class) {
			if violation.Key == "" {
				return fmt.Sprintf("it lacks the node affinity of %s (%s)", a.className(class.Name()), quoted(class.String()))
			}
			missing[violation.Key] = violation.Want
		}
		if len(missing) > 0 {
			return fmt.Sprintf("it lacks nodeSelector %s of %s", missing, a.className(class.Name()))
		}
	}
	return "it selects nodes that are reserved for other namespaces"
}

// explainConflict explains constraints that rule out the Pod's classes. The given fixes remove them,
// which helps only if the Pod's author wrote them.
func (a *adviser) explainConflict(e *podEdit, with string, fixes []Fix) (string, []Fix) {
	conflict := e.conflict()
	if runtimeClass := a.runtimeClassBehind(e); runtimeClass != "" {
		return fmt.Sprintf("the %s of its RuntimeClass %s conflicts with %s", conflict, runtimeClass, with), byUser("name another RuntimeClass or another class")
	}
	// Kueue chooses a flavor inside a class that is injected into a built-in workload.
	kueueSawClass := a.injects && len(a.compiled) > 0 && slices.Contains([]string{"", "apps", "batch"}, a.workload.Group)
	if a.admittedByKueue() && !kueueSawClass {
		return fmt.Sprintf("Kueue admitted it with %s, which conflicts with %s", conflict, with), []Fix{changeQueue("select nodes that it may use")}
	}
	if !a.injects && a.record != nil && sharesPair(e.removedPairs, a.record.NodeSelector) {
		conflict += ", copied from an earlier injection,"
	}
	return fmt.Sprintf("its %s conflicts with %s", conflict, with), fixes
}

// explainFence explains why a Pod without a class can leave the allowed classes.
func (a *adviser) explainFence() (string, []Fix) {
	problem := "it names no class, and " + a.allowedText()
	class, _ := a.chooseClass("")
	if class == nil {
		return problem, []Fix{{Kind: fix.CreateClass, Actor: fix.Admin, Text: "create or allow a class that it may use"}}
	}
	fixes := a.moveFixes(class, "")
	if e := a.planEdit([]*affinityclass.Class{class}, true); e.conflict() != "" {
		return a.explainConflict(e, fmt.Sprintf("its namespace, which allows %s", allowedNames(a.tenancy)), fixes)
	}
	if usable := a.usableClasses(); a.isDaemonSet() && len(usable) > 1 && a.written.required() == nil {
		fixes = append(a.selectAllFixes(usable), fixes...) // one class would take its Pods off the others
	}
	return problem, fixes
}

// className names one of the Pod's classes, and says if it is only a default.
func (a *adviser) className(name string) string {
	if a.origins[name] == fromDefault {
		return fmt.Sprintf("default class %q", name)
	}
	return fmt.Sprintf("class %q", name)
}

func describeClasses(classes []*affinityclass.Class) string {
	var texts []string
	for _, class := range classes {
		texts = append(texts, class.String())
	}
	return strings.Join(texts, ", ")
}

// injectsClasses reports whether injection gives the workload its classes. A DaemonSet must name one.
func (a *adviser) injectsClasses() bool {
	return a.injects && (!a.isDaemonSet() || a.namesOwnClass())
}

// namesOwnClass reports whether the workload has a class annotation.
func (a *adviser) namesOwnClass() bool {
	name := a.request.Pod.Metadata.Annotations[policy.ClassAnnotation]
	for _, owner := range a.topLevelOwners() {
		name = cmp.Or(name, owner.Annotations[policy.ClassAnnotation])
	}
	return name != ""
}

// admittedByKueue reports whether Kueue has added the node labels and tolerations of a flavor to the Pod.
func (a *adviser) admittedByKueue() bool {
	own := a.request.Pod.Metadata.Labels
	return own["kueue.x-k8s.io/podset"] != "" || own["kueue.x-k8s.io/local-queue-name"] != "" || a.request.ready != nil && own[kueueQueueLabel] != ""
}

// runtimeClassBehind returns the Pod's RuntimeClass if that adds something which the edit removes.
func (a *adviser) runtimeClassBehind(e *podEdit) string {
	name := cmp.Or(a.request.runtimeClass, a.request.Pod.Spec.RuntimeClassName)
	if name == "" {
		return ""
	}
	class, _ := a.options.Admission.RuntimeClass(name) // an unread one is not blamed
	removed := func(t corev1.Toleration) bool { return slices.Contains(e.removedTaints, t.Key) }
	if class != nil && class.Scheduling != nil && (sharesPair(e.removedPairs, class.Scheduling.NodeSelector) || slices.ContainsFunc(class.Scheduling.Tolerations, removed)) {
		return name
	}
	return ""
}

func sharesPair(a, b map[string]string) bool {
	for key, value := range a {
		if other, ok := b[key]; ok && other == value {
			return true
		}
	}
	return false
}
