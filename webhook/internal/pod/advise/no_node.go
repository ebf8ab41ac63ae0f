package advise

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file warns about an admitted Pod that cannot be scheduled on any node of its class.
//
// It reads the allocatable resources of nodes, so it sees neither an extended resource that a DRA driver provides
// nor resource claims.

// mismatch is the first requirement of a Pod that a node does not meet. The values are in the order of the
// checks, so a node with a greater value is a closer match.
type mismatch int

const (
	outsideClass mismatch = iota
	lacksLabels
	lacksDevices
	hasTaints
	noMismatch
)

// nodeMatcher compares nodes with a Pod. It ignores free capacity and node conditions, because they change.
type nodeMatcher struct {
	required    nodeaffinity.RequiredNodeAffinity
	devices     []string
	tolerations []corev1.Toleration
}

// match returns the first requirement that the node does not meet, or noMismatch.
func (m *nodeMatcher) match(node *corev1.Node) mismatch {
	if matches, _ := m.required.Match(node); !matches { // an invalid term matches nothing
		return lacksLabels
	}

	for _, device := range m.devices {
		if node.Status.Allocatable.Name(corev1.ResourceName(device), "").IsZero() {
			return lacksDevices
		}
	}

	if slices.ContainsFunc(node.Spec.Taints, m.isBlockedBy) {
		return hasTaints
	}
	return noMismatch
}

// isBlockedBy reports whether a lasting taint keeps the Pod off a node.
func (m *nodeMatcher) isBlockedBy(taint corev1.Taint) bool {
	blocks := taint.Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTransient(taint.Key)
	return blocks && !taints.IsTolerated(&taint, m.tolerations...)
}

// noNodeWarnings warns if the Pod's classes have nodes, and none meets its selector, affinity, devices and
// tolerations. It looks only at classes that the namespace may use, so a tenant learns nothing about the nodes of others.
func noNodeWarnings(d *gather.Description) []string {
	// Nobody reads the warnings that a controller gets, and its Pods are most of the requests.
	isFromController := d.Kind == gather.MutatedPod && d.Controller() != nil && !d.DryRun
	isPinned := d.PinnedNode != "" // it names its node, which the rules have checked
	if d.Caches.Nodes == nil || isPinned || isFromController || d.Pod.Spec.HasUnknownAffinity() {
		return nil
	}

	// The current nodes of the class do not decide if an autoscaler may add one, or if the class is changing.
	mayGetNodes := slices.ContainsFunc(d.Compiled, (*affinityclass.Class).ScalesFromZero)
	mayUseFormerClass := len(d.Classes.Former) > 0
	if mayGetNodes || mayUseFormerClass {
		return nil
	}

	// The node that comes closest to suiting the Pod determines the message.
	matcher := matcherFor(d)
	closest := outsideClass
	for _, node := range d.Caches.Nodes() {
		if isInEveryClass(d.Compiled, node) {
			closest = max(closest, matcher.match(node))
		}
		if closest == noMismatch {
			return nil
		}
	}

	a := newAdviser(d)
	class := a.className(d.Compiled[len(d.Compiled)-1].Name())
	var problem string
	switch closest {
	case lacksLabels:
		problem = fmt.Sprintf("no node of %s matches its nodeSelector and node affinity; %s", class, a.otherClassOr("correct or remove the constraint that they lack"))
	case lacksDevices:
		problem = fmt.Sprintf("no node that it selects in %s has %s; %s", class, message.Quoted(strings.Join(matcher.devices, " and ")), a.otherClassOr("remove that request, or ask an admin for such nodes"))
	case hasTaints:
		problem = describeTaints(d, matcher, class)
	default:
		return nil // the class has no nodes, which its own status reports
	}
	return []string{message.Clip(message.Printable(title(d) + ": it cannot be scheduled, because " + problem))}
}

// otherClassOr advises the classes that the Pod may use and that have a node for it. If there are none, it returns edit.
func (a *adviser) otherClassOr(edit string) string {
	_, compatible := a.otherClasses() // it includes those that may get such a node
	matcher := matcherFor(a.WithPod(a.unpinned, nil))
	var names []string
	for _, class := range compatible {
		suits := func(node *corev1.Node) bool { return class.Has(node) && matcher.match(node) > lacksDevices }
		if slices.ContainsFunc(a.nodes(), suits) && !slices.Contains(a.Classes.Names, class.Name()) {
			names = append(names, class.Name())
		}
	}
	if len(names) == 0 {
		return edit
	}
	return "name a class that has such nodes (" + fixbuilder.ListClasses(names) + ")"
}

func isInEveryClass(classes []*affinityclass.Class, node *corev1.Node) bool {
	return !slices.ContainsFunc(classes, func(class *affinityclass.Class) bool { return !class.Has(node) })
}

// describeTaints lists the taints that keep a Pod off the nodes of its class. It advises a toleration only for taints
// that all those nodes have.
func describeTaints(d *gather.Description, matcher *nodeMatcher, class string) string {
	nodes := d.Caches.Nodes()
	isInClass := func(node *corev1.Node) bool { return isInEveryClass(d.Compiled, node) }
	shared := slices.DeleteFunc(fixbuilder.SharedTaints(nodes, isInClass), func(t corev1.Taint) bool { return taints.MustNotTolerate(t, d.Compiled...) })
	ifTolerated := *matcher
	ifTolerated.tolerations = slices.Concat(matcher.tolerations, fixbuilder.Tolerations(shared))
	list := func(all []corev1.Taint) string {
		names := fixbuilder.TaintNames(slices.DeleteFunc(all, func(t corev1.Taint) bool { return !matcher.isBlockedBy(t) }))
		return bounded.JoinTruncated(names, message.MaxNamed, len(names))
	}

	var present []corev1.Taint
	for _, node := range nodes {
		if !isInClass(node) || matcher.match(node) != hasTaints {
			continue
		}
		isReserved := slices.ContainsFunc(d.Reserved, func(reserved *affinityclass.Class) bool { return reserved.Has(node) })
		if !isReserved && ifTolerated.match(node) == noMismatch {
			return fmt.Sprintf("every node of %s has the taint %s; add the toleration", class, list(shared))
		}
		present = append(present, node.Spec.Taints...)
	}
	return fmt.Sprintf("every node that suits it in %s has a taint that it does not tolerate (%s)", class, list(present))
}

// requiredNodes returns the node constraints of a Pod, without a selector for Linux. Nearly all nodes run Linux,
// and a Node from a file may not say so.
func requiredNodes(pod *corev1.Pod) nodeaffinity.RequiredNodeAffinity {
	selector := maps.Clone(pod.Spec.NodeSelector)
	maps.DeleteFunc(selector, func(key, value string) bool {
		return affinityclass.StableLabel(key) == corev1.LabelOSStable && value == string(corev1.Linux)
	})
	return nodeaffinity.NewRequiredNodeAffinity(selector, pod.Spec.Affinity)
}

// matcherFor returns a matcher for the Pod. It assumes every toleration that the Pod may still get, to avoid a false warning.
func matcherFor(d *gather.Description) *nodeMatcher {
	pod := d.Pod.Core()
	matcher := &nodeMatcher{required: requiredNodes(pod), tolerations: slices.Clip(pod.Spec.Tolerations)}
	if d.Devices != nil {
		matcher.devices = d.Devices()
	}

	// The admission plugin ExtendedResourceToleration may let a template's Pods tolerate the taints of their devices.
	if d.Template != nil {
		for _, device := range matcher.devices {
			matcher.tolerations = append(matcher.tolerations, corev1.Toleration{Key: device, Operator: corev1.TolerationOpExists})
		}
	}

	// The tolerations of an operator's resource are not read, and a queue may add tolerations later.
	isOperatorResource := d.Template.IsOperatorResource()
	isQueued := len(d.Pod.Spec.SchedulingGates) > 0 || d.Subject().Labels[decoded.KueueQueueLabel] != ""
	if isOperatorResource || isQueued {
		matcher.tolerations = []corev1.Toleration{{Operator: corev1.TolerationOpExists}}
	}
	return matcher
}

// missingTolerationWarnings warns about a template that selects the nodes of its classes, but lacks
// their tolerations even after injection. Its Pods are admitted, and a DaemonSet simply gets none on
// the tainted nodes. The tolerations of an operator's resource are not read, so it is skipped.
func missingTolerationWarnings(d *gather.Description) []string {
	template := d.Template
	hasTolerations := func(class *affinityclass.Class) bool { return len(class.Scheduling().Tolerations) > 0 }
	isBuiltInTemplate := template != nil && !template.IsOperatorResource()
	if !isBuiltInTemplate || !slices.ContainsFunc(d.Compiled, hasTolerations) {
		return nil
	}

	blocking := untoleratedTaints(d, d.Compiled...)
	if len(blocking) == 0 {
		return nil
	}
	return []string{message.Clip(fmt.Sprintf("%s: it cannot run on nodes with the taint %s, which its class tolerates; add that toleration to %s",
		title(d), strings.Join(blocking, " or "), template.Field(affinityclass.TolerationsField)))}
}

// selectedPoolWarnings is like missingTolerationWarnings for a DaemonSet that has no class, but selects only nodes of
// its namespace's default class, or of a class that is reserved for the namespace.
func selectedPoolWarnings(d *gather.Description) []string {
	isPerNode := d.IsDaemonSetTemplate() || d.IsPerNodeTemplate()
	hasNoClass := d.Policy != nil && d.NamespacePolicy != nil && len(d.Classes.Names) == 0
	if !isPerNode || d.Template.IsOperatorResource() || !hasNoClass {
		return nil
	}

	pools := d.Policy.Exclusive()
	if class, err := d.Policy.Class(d.NamespacePolicy.Default); err == nil {
		pools = append([]*affinityclass.Class{class}, pools...)
	}

	pod := affinityclass.NewChecker(d.Pod.Spec.Constraints)
	for _, class := range pools {
		if !d.MayUse(class) {
			continue // the toleration would get its Pods denied
		}
		if blocking := untoleratedTaints(d, class); len(blocking) > 0 && len(pod.Violations(class)) == 0 {
			return []string{message.Clip(fmt.Sprintf("%s: it selects nodes of class %q, but cannot run on those with the taint %s; add that toleration to %s",
				title(d), class.Name(), strings.Join(blocking, " or "), d.Template.Field(affinityclass.TolerationsField)))}
		}
	}
	return nil
}

// untoleratedTaints describes the blocking taints that the classes tolerate and the Pod does not.
func untoleratedTaints(d *gather.Description, classes ...*affinityclass.Class) []string {
	// The missing tolerations are those that injection would add.
	missing, err := affinityclass.Inject(&corev1.Pod{Spec: corev1.PodSpec{Tolerations: d.Pod.Spec.Tolerations}}, classes...)
	if err != nil || missing == nil {
		return nil
	}
	return blockingTaints(missing.Tolerations)
}

// blockingTaints describes the taints that would keep a Pod off a node without these tolerations.
func blockingTaints(tolerations []corev1.Toleration) (taints []string) {
	for _, t := range tolerations {
		// A Pod can run without tolerating a preference, or a node condition such as unreachable.
		if t.Effect != corev1.TaintEffectPreferNoSchedule && !strings.HasPrefix(t.Key, "node.kubernetes.io/") {
			taint := corev1.Taint{Key: cmp.Or(t.Key, "*"), Value: t.Value, Effect: t.Effect}
			taints = append(taints, strings.TrimSuffix(taint.ToString(), ":"))
		}
	}
	return taints
}
