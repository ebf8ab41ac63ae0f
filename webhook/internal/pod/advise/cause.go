package advise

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
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// This file chooses the one cause that the denial of a Pod names, and orders its fixes.

// adviser holds the situation of a Pod that has a problem.
type adviser struct {
	*gather.Description
	workload fixbuilder.Workload
	// written is the Pod as its author wrote it, and unpinned is the same without the name of a node that
	// it may not use.
	written, unpinned decoded.Pod
	devices           func() []string
	nodes             func() []*corev1.Node
}

func newAdviser(d *gather.Description) *adviser {
	a := &adviser{Description: d, workload: editedWorkload(d), written: d.Pod, devices: onceOrNothing(d.Devices), nodes: onceOrNothing(d.Caches.Nodes)}
	if d.Injects {
		decoded.Edit(&a.written, d.Record.Revert)
	}
	if d.Template == nil || d.Defaulted {
		a.written.Spec.Tolerations = slices.DeleteFunc(slices.Clone(a.written.Spec.Tolerations), a.isAutomatic)
	}
	if d.Template == nil && a.isPerNode() {
		setRequiredTerms(&a.written, nil) // the controller has replaced them with the name of a node
		if !a.isDaemonSet() {
			a.written.Spec.NodeName = ""
		}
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
	hasDefaultSeconds := t.TolerationSeconds != nil && *t.TolerationSeconds == defaultSeconds
	return strings.HasPrefix(t.Key, "node.kubernetes.io/") && (a.isPerNode() || hasDefaultSeconds)
}

func (a *adviser) isDaemonSet() bool {
	return a.IsDaemonSetTemplate() || a.IsDaemonSetPod()
}

// isPerNode reports whether the Pod's controller chooses nodes from its template, and creates a Pod for each. An
// unknown controller counts if it pins its Pod in the way that the DaemonSet controller does.
func (a *adviser) isPerNode() bool {
	if a.Template != nil {
		return a.isDaemonSet() || a.IsPerNodeTemplate()
	}
	controller := a.Controller()
	if controller == nil {
		return false
	}
	isCustom := strings.Contains(controller.Group, ".")
	terms := requiredTerms(&a.Pod)
	pinsByField := len(terms) == 1 && len(terms[0].MatchExpressions) == 0 && a.PinnedNode != "" && a.Pod.Spec.NodeName == ""
	return a.isDaemonSet() || workload.IsPerNodeKind(*controller) || isCustom && pinsByField
}

// isLarge reports whether the Pod has too many constraints to search for an edit. Its author could
// otherwise make each denial expensive.
func (a *adviser) isLarge() bool {
	const maxElements = 256
	size := len(a.written.Spec.NodeSelector) + len(a.written.Spec.Tolerations) + len(requiredTerms(&a.written))
	for _, term := range requiredTerms(&a.written) {
		for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
			size += 1 + len(r.Values)
		}
	}
	return size > maxElements
}

// explain returns the cause of a Pod's violations, and the fixes. first is the most important violation,
// and rule is its rule.
func (a *adviser) explain(rule decide.Rule, first affinityclass.Violation) (string, []fix.Fix) {
	unusable := slices.IndexFunc(a.Classes.Names, func(name string) bool {
		class, err := a.Policy.Class(name)
		return err != nil || !a.MayUse(class)
	})
	switch {
	case a.Tenancy.Missing:
		return classref.MissingTenant, verdict.ByAdmin("restore the Tenant")
	case a.Tenancy.Restricted && len(a.Tenancy.Allowed) == 0:
		return a.allowedText(), verdict.ByAdmin("add a class to " + classref.AllowListOf(a.Namespace, a.Tenancy))
	case rule == decide.MirrorAnnotation:
		return "it is marked as a mirror Pod, whose node constraints the kubelet does not check", verdict.ByUser("remove " + mirrorField)
	case unusable >= 0:
		return a.explainUnusable(a.Classes.Names[unusable])
	case decide.Contradictory(a.Compiled):
		return a.explainContradiction()
	case a.isLarge():
		return violationText(first), verdict.ByUser("use fewer node constraints and tolerations, and select only nodes that it may use")
	case rule == decide.ReservedTaint:
		return a.explainIntrusion(first)
	case len(a.Compiled) > 0:
		return a.explainClasses()
	case a.Tenancy.Restricted:
		return a.explainFence()
	}
	return violationText(first), a.editFixes(a.planEdit(nil, false), "")
}

// explainPinned is like explain for a Pod that is pinned to a node which it may not use. It reveals
// nothing about that node, unless it is an untainted reserved one.
func (a *adviser) explainPinned(pinned affinityclass.Violation) (string, []fix.Fix) {
	if class := untaintedReservation(a.Description); class != nil {
		return explainUntainted(class)
	}
	if !a.isPerNode() {
		a.unpinned.Spec.NodeName = ""
		deleteRequirements(&a.unpinned, func(single corev1.NodeSelectorTerm) bool { return len(single.MatchFields) > 0 })
	}
	problem, fixes := a.explain(decide.WrongNode, pinned)
	if a.isPerNode() { // the cause is its template, so its Pods on all nodes get one message
		return problem, fixes
	}
	return pinned.Message, fixes
}

// explainUntainted explains the Pod of a DaemonSet on a reserved node that lacks its taints.
func explainUntainted(class *affinityclass.Class) (string, []fix.Fix) {
	return "it selects an untainted node of " + reservedNodes(class.Name()),
		[]fix.Fix{{Kind: fix.TaintNodes, Actor: fix.Admin, Text: fmt.Sprintf("give the nodes of class %q the taint %s", class.Name(), class.ExclusiveTaints()[0])}}
}

func (a *adviser) isPinned() bool {
	return a.written.Spec.NodeName != a.unpinned.Spec.NodeName || !decoded.SameTerms(decoded.Required(&a.written), decoded.Required(&a.unpinned))
}

func (a *adviser) planEdit(classes []*affinityclass.Class, assumeInjection bool) *podEdit {
	e := planEdit(a.unpinned, editTarget{classes: classes}, a.Reserved, assumeInjection)
	e.before = a.written
	return e
}

// planEditForNodes is like planEdit. If the edit gives up a constraint, it also gives up those that would still
// leave the Pod no node in the classes.
func (a *adviser) planEditForNodes(classes []*affinityclass.Class, assumeInjection bool) *podEdit {
	target := editTarget{classes: classes}
	if !slices.ContainsFunc(classes, (*affinityclass.Class).ScalesFromZero) {
		target.nodes = sync.OnceValue(func() []*corev1.Node { return nodesOf(classes, a.nodes()) })
	}

	e := planEdit(a.unpinned, target, a.Reserved, assumeInjection)
	e.before = a.written
	return e
}

// nodesOf returns the nodes that are in all of the classes.
func nodesOf(classes []*affinityclass.Class, nodes []*corev1.Node) []*corev1.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(node *corev1.Node) bool {
		return slices.ContainsFunc(classes, func(class *affinityclass.Class) bool { return !class.Has(node) })
	})
}

func (a *adviser) allowedText() string {
	return "namespace " + a.Namespace + " allows " + classref.AllowedNames(a.Tenancy)
}

// explainUnusable explains a class that the namespace may not use.
func (a *adviser) explainUnusable(name string) (string, []fix.Fix) {
	if a.Tenancy.Allows(name) {
		return fmt.Sprintf("its %s is reserved for other namespaces", a.className(name)), []fix.Fix{classref.Grant(a.Namespace, name)}
	}
	allow := classref.Allow(a.Namespace, name, a.Tenancy)
	problem := fmt.Sprintf("it names class %q, but %s", message.Quoted(name), a.allowedText())
	if nearest := classref.Nearest(name, a.Tenancy, a.Policy); nearest != nil {
		return problem, a.moveFixes(nearest, name)
	}
	suitable, fits := a.suitableClasses()
	if !fits {
		return problem, []fix.Fix{allow}
	}
	if !a.isLarge() && avoidsAny(a.unpinned.Spec.Constraints, suitable[:1]) {
		return problem, append([]fix.Fix{allow}, a.classFixes(suitable, name)...) // its own constraints show that it means that class
	}
	return problem, append(a.classFixes(suitable, name), allow)
}

// explainContradiction explains classes that have no node in common.
func (a *adviser) explainContradiction() (string, []fix.Fix) {
	first, last := a.Compiled[0], a.Compiled[len(a.Compiled)-1].Name()
	if len(a.Compiled) == 2 && a.Classes.Origins[first.Name()] == gather.FromRelease && a.Classes.Origins[last] != gather.FromRelease {
		return fmt.Sprintf("its class %q has no node in common with class %q of its release", last, first.Name()),
			[]fix.Fix{a.chooseFix(a.Compiled[:1], last)}
	}
	return "its owners have classes with no node in common: " + strings.Join(a.Classes.Names, ", "),
		verdict.ByUser("give the owners the same class, or keep only one owner reference")
}

// explainIntrusion explains a toleration that reaches reserved nodes.
func (a *adviser) explainIntrusion(intrusion affinityclass.Violation) (string, []fix.Fix) {
	grant := a.grant(intrusion.Class)
	nodes := reservedNodes(intrusion.Class)
	e := a.planEdit(a.Compiled, a.getsClassesByInjection())
	runtimeClass := a.runtimeClassBehind(e)
	switch {
	case a.admittedByKueue():
		return "Kueue admitted it with a toleration for " + nodes, []fix.Fix{changeQueue("avoid those nodes"), grant}
	case runtimeClass != "":
		return fmt.Sprintf("its RuntimeClass %s tolerates the taint of %s", runtimeClass, nodes), []fix.Fix{grant}
	case len(a.devices()) > 0 && !a.hasNodeFor(&e.after, nil):
		return fmt.Sprintf("it requests %s and tolerates the taint of %s", message.Quoted(a.devices()[0]), nodes), a.grantOrLeave(intrusion.Class)
	case e.blockedBy != nil || a.reserverOfAllNodes() != nil:
		return "it selects " + nodes, a.grantOrLeave(intrusion.Class)
	case len(a.Pod.Spec.Claims) > 0: // its data may be on those nodes
		return "it tolerates the taint of " + nodes, append(a.grantOrLeave(intrusion.Class), a.editFixes(e, describeClasses(a.Compiled))...)
	}
	return "it tolerates the taint of " + nodes, append(a.editFixes(e, describeClasses(a.Compiled)), grant)
}

// explainAddedToleration explains an update that would let an existing Pod reach reserved nodes.
func (a *adviser) explainAddedToleration(intrusion affinityclass.Violation) (string, []fix.Fix) {
	return "the update tolerates the taint of " + reservedNodes(intrusion.Class),
		append(verdict.ByUser("leave that toleration out"), a.grant(intrusion.Class))
}

func reservedNodes(class string) string {
	return fmt.Sprintf("class %q, whose nodes are reserved for other namespaces", class)
}

// explainClasses explains why a Pod does not satisfy its classes.
func (a *adviser) explainClasses() (string, []fix.Fix) {
	class := a.Compiled[max(0, slices.IndexFunc(a.Compiled, func(c *affinityclass.Class) bool {
		return avoidsAny(a.unpinned.Spec.Constraints, []*affinityclass.Class{c})
	}))]
	selector := "the class's selector"
	if len(a.Compiled) > 1 || a.isPinned() {
		selector = describeClasses(a.Compiled)
	}
	// fullEdit satisfies the classes without injection, and remainingEdit is what injection would leave to the author.
	fullEdit, remainingEdit := a.planEdit(a.Compiled, false), a.planEdit(a.Compiled, true)
	if fullEdit.err != nil {
		return fullEdit.err.Error(), a.editFixes(fullEdit, selector)
	}
	injectionSuffices := len(remainingEdit.fields()) == 0
	needsBoth := !injectionSuffices && a.getsClassesByInjection()
	fixes := a.editFixes(a.planEditForNodes(a.Compiled, needsBoth), selector)

	// What the author wrote outranks a default.
	dropsOwnConstraint := fullEdit.conflict() != "" || a.isPinned()
	if dropsOwnConstraint && a.isDefault(class.Name()) {
		fixes = append(a.leaveDefault(class.Name()), fixes...)
	}

	if fullEdit.conflict() != "" {
		return a.explainConflict(fullEdit, fmt.Sprintf("%s (%s)", a.className(class.Name()), message.Quoted(class.String())), fixes)
	}
	intrusions := decide.ReachedReservations(a.Description, a.written.Spec.Tolerations)
	neverInjected := a.isPerNode() && !a.isDaemonSet()
	switch {
	case needsBoth && len(intrusions) > 0: // injection adds the constraints that it lacks
		return "it tolerates the taint of " + reservedNodes(intrusions[0].Class), fixes
	case !injectionSuffices || neverInjected:
		return a.describeMissing(), fixes
	case a.Injects:
		return a.explainMissedInjection(class, fixes)
	}
	return a.describeMissing(), a.withAutomaticFix(fixes)
}

// explainMissedInjection explains why a Pod lacks a class although injection is on in its namespace. edits add
// the class by hand.
func (a *adviser) explainMissedInjection(class *affinityclass.Class, edits []fix.Fix) (string, []fix.Fix) {
	templateGetsClass := a.isDaemonSet() && a.getsClassesByInjection()
	switch {
	case templateGetsClass && a.keepsOtherClass(class):
		restart := a.recreate()
		restart.Text = "remove conflicting ones from its manifest, and " + restart.Text
		return fmt.Sprintf("it keeps the constraints of an earlier class, because %s was not injected", a.className(class.Name())), []fix.Fix{restart}
	case templateGetsClass, a.Kind == gather.GateRemoval:
		return fmt.Sprintf("it was created before %s applied to it", a.className(class.Name())), []fix.Fix{a.recreate()}
	case a.isDaemonSet(): // it gets only a class that it names
		return a.describeMissing(), append([]fix.Fix{a.workload.NameClass(class.Name(), false)}, edits...)
	}
	return a.describeMissing() + ", because injection failed or another webhook undid it", append(verdict.Retry(), edits...)
}

// withAutomaticFix adds delivery or injection to the edits of a Pod in a namespace where injection is off.
func (a *adviser) withAutomaticFix(edits []fix.Fix) []fix.Fix {
	if a.isDaemonSet() || a.Kind == gather.GateRemoval || a.Settings.Class != "" {
		return edits
	}
	if deliver, ok := a.deliverToPods(); ok {
		return append([]fix.Fix{deliver}, edits...)
	}
	if a.Tenancy.Tenant { // a tenant cannot label its namespace, and the Tenant's default would move other Pods
		return append(edits, a.enableInjection())
	}
	return append([]fix.Fix{a.enableInjection()}, edits...)
}

// describeMissing names the constraints that the Pod lacks for the first class that it violates.
func (a *adviser) describeMissing() string {
	asked := affinityclass.Ask(a.written.Spec.Constraints)
	for _, class := range a.Compiled {
		missing := labels.Set{}
		for _, violation := range asked.Breaks(class) {
			if violation.Key == "" {
				return fmt.Sprintf("it lacks the node affinity of %s (%s)", a.className(class.Name()), message.Quoted(class.String()))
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
func (a *adviser) explainConflict(e *podEdit, with string, fixes []fix.Fix) (string, []fix.Fix) {
	conflict := e.conflict()
	if runtimeClass := a.runtimeClassBehind(e); runtimeClass != "" {
		return fmt.Sprintf("the %s of its RuntimeClass %s conflicts with %s", conflict, runtimeClass, with), verdict.ByUser("name another RuntimeClass or another class")
	}
	// Kueue chooses a flavor inside a class that is injected into a built-in workload.
	kueueSawClass := a.Injects && len(a.Compiled) > 0 && slices.Contains([]string{"", "apps", "batch"}, a.workload.Group)
	if a.admittedByKueue() && !kueueSawClass {
		return fmt.Sprintf("Kueue admitted it with %s, which conflicts with %s", conflict, with), []fix.Fix{changeQueue("select nodes that it may use")}
	}
	if !a.Injects && a.Record != nil && sharesPair(e.removedPairs, a.Record.NodeSelector) {
		conflict += ", copied from an earlier injection,"
	}
	return fmt.Sprintf("its %s conflicts with %s", conflict, with), fixes
}

// explainFence explains why a Pod without a class can leave the allowed classes.
func (a *adviser) explainFence() (string, []fix.Fix) {
	problem := "it names no class, and " + a.allowedText()
	suitable, _ := a.suitableClasses()
	fixes := a.classFixes(suitable, "")
	if len(suitable) == 0 {
		return problem, fixes
	}
	if e := a.planEdit(suitable[:1], true); e.conflict() != "" {
		return a.explainConflict(e, fmt.Sprintf("its namespace, which allows %s", classref.AllowedNames(a.Tenancy)), fixes)
	}
	if usable := a.usableClasses(); a.isPerNode() && len(usable) > 1 && decoded.Required(&a.written) == nil {
		fixes = append(a.selectAllFixes(usable), fixes...) // one class would take its Pods off the others
	}
	return problem, fixes
}

// className names one of the Pod's classes, and says if it is only a default.
func (a *adviser) className(name string) string {
	if a.isDefault(name) {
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

// getsClassesByInjection reports whether injection gives the workload its classes. A DaemonSet must name one, and
// the templates of other per-node controllers get none.
func (a *adviser) getsClassesByInjection() bool {
	if a.isDaemonSet() {
		return a.Injects && a.namesOwnClass()
	}
	return a.Injects && !a.isPerNode()
}

// wouldGetNamedClass reports whether injection would apply a class that the workload starts to name.
func (a *adviser) wouldGetNamedClass() bool {
	neverInjected := a.Kind == gather.GateRemoval || a.isPerNode() && !a.isDaemonSet()
	return a.Injects && !neverInjected
}

// keepsOtherClass reports whether the Pod was injected with other classes than the given one.
func (a *adviser) keepsOtherClass(class *affinityclass.Class) bool {
	return a.Record != nil && len(a.Record.Classes) > 0 && !slices.Contains(a.Record.Classes, class.Name())
}

// isOfApplication reports whether the Pod belongs to an application, whose chart applies its class.
func (a *adviser) isOfApplication() bool {
	return len(a.Owners.Branches) > 0 && lineage.IsApplication(visibleReleases(a.Description)[0])
}

// namesOwnClass reports whether the workload has a class annotation.
func (a *adviser) namesOwnClass() bool {
	name := a.AnnotatedClass()
	for _, owner := range a.Owners.TopLevel {
		name = cmp.Or(name, owner.Annotations[policy.ClassAnnotation])
	}
	return name != ""
}

// admittedByKueue reports whether Kueue has added the node labels and tolerations of a flavor to the Pod.
func (a *adviser) admittedByKueue() bool {
	own := a.Pod.Metadata.Labels
	ungatedByKueue := a.Kind == gather.GateRemoval && own[decoded.KueueQueueLabel] != ""
	return own["kueue.x-k8s.io/podset"] != "" || own["kueue.x-k8s.io/local-queue-name"] != "" || ungatedByKueue
}

// runtimeClassBehind returns the Pod's RuntimeClass if that adds something which the edit removes.
func (a *adviser) runtimeClassBehind(e *podEdit) string {
	name := cmp.Or(a.RuntimeClass.Name, a.Pod.Spec.RuntimeClassName)
	if name == "" {
		return ""
	}
	class := a.Caches.RuntimeClass(name)
	if class == nil || class.Scheduling == nil {
		return "" // an unread one is not blamed
	}
	removed := func(t corev1.Toleration) bool { return slices.Contains(e.removedTaints, t.Key) }
	if sharesPair(e.removedPairs, class.Scheduling.NodeSelector) || slices.ContainsFunc(class.Scheduling.Tolerations, removed) {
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
