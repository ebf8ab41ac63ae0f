package advise

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/inject"
)

// This file computes the change to a Pod's scheduling fields that makes the Pod valid.

// podEdit is such a change. Its methods replace the maps and slices that they change.
type podEdit struct {
	before, after decoded.Pod

	removedPairs    map[string]string                // nodeSelector entries that conflict with a class
	removedAffinity []corev1.NodeSelectorRequirement // required node affinity that does
	removedTaints   []string                         // keys of the tolerations that reach reserved nodes
	added           affinityclass.Injection          // the constraints and tolerations of the classes
	excluded        []*affinityclass.Class           // the complements of reserved classes
	// blockedBy is a reserved class that the Pod cannot avoid.
	blockedBy *affinityclass.Class
	// err says why the classes cannot be added.
	err error
}

// editTarget is where an edit must let the Pod run.
type editTarget struct {
	classes []*affinityclass.Class
	nodes   func() []*corev1.Node // those of the classes; nil if they are not considered
}

// isRuledOutBy reports whether constraints contradict a class, or match none of the nodes.
func (t editTarget) isRuledOutBy(constraints affinityclass.Constraints) bool {
	return avoidsAny(constraints, t.classes) || t.lacksNodeFor(constraints)
}

// lacksNodeFor reports whether there are nodes, and the constraints match none of them.
func (t editTarget) lacksNodeFor(constraints affinityclass.Constraints) bool {
	if t.nodes == nil || len(t.nodes()) == 0 {
		return false
	}

	required := requiredNodes(&corev1.Pod{Spec: constraints.PodSpec()})
	return !slices.ContainsFunc(t.nodes(), func(node *corev1.Node) bool {
		matches, _ := required.Match(node) // an invalid term matches nothing
		return matches
	})
}

// planEdit returns the edit after which a Pod satisfies the target's classes and avoids the reserved ones. If
// injected is set, the edit leaves out what injection adds.
func planEdit(pod decoded.Pod, target editTarget, reserved []*affinityclass.Class, injected bool) *podEdit {
	e := &podEdit{before: pod, after: pod}
	injection, err := affinityclass.Inject(decoded.Core(&e.after), target.classes...)

	needsRemoval := isContradiction(err)
	for _, remove := range []func(editTarget){e.removePairs, e.removeRequirements, e.removeAffinity} {
		if !needsRemoval {
			break
		}
		remove(target)
		injection, err = affinityclass.Inject(decoded.Core(&e.after), target.classes...)
		needsRemoval = isContradiction(err) || target.lacksNodeFor(e.after.Spec.Constraints)
	}

	e.err = err
	if injection != nil && !injected {
		e.added, injection = *inject.ForTemplate(injection), nil
		decoded.Edit(&e.after, e.added.Apply)
	}
	e.avoid(reserved, injection)
	return e
}

func isContradiction(err error) bool {
	failure, ok := errors.AsType[*affinityclass.InjectionError](err)
	return ok && failure.Contradiction
}

func avoidsAny(constraints affinityclass.Constraints, classes []*affinityclass.Class) bool {
	asked := affinityclass.Ask(constraints)
	return slices.ContainsFunc(classes, asked.Avoids)
}

// removePairs removes each nodeSelector entry that rules out the target.
func (e *podEdit) removePairs(target editTarget) {
	e.after.Spec.NodeSelector = maps.Clone(e.after.Spec.NodeSelector)
	for key, value := range e.before.Spec.NodeSelector {
		if target.isRuledOutBy(affinityclass.Constraints{NodeSelector: map[string]string{key: value}}) {
			e.removedPairs = decoded.WithEntry(e.removedPairs, key, value)
			delete(e.after.Spec.NodeSelector, key)
		}
	}
}

// removeRequirements removes each node affinity requirement that rules out the target.
func (e *podEdit) removeRequirements(target editTarget) {
	e.removedAffinity = deleteRequirements(&e.after, func(single corev1.NodeSelectorTerm) bool {
		var pod decoded.Pod
		setRequiredTerms(&pod, []corev1.NodeSelectorTerm{single})
		return target.isRuledOutBy(pod.Spec.Constraints)
	})
}

// removeAffinity removes the requirements that rule out the target only in combination.
func (e *podEdit) removeAffinity(editTarget) {
	e.removedAffinity = append(e.removedAffinity, deleteRequirements(&e.after, func(corev1.NodeSelectorTerm) bool { return true })...)
}

// maxAvoidedClasses limits the work for a Pod that tolerates every taint.
const maxAvoidedClasses = 8

// avoid keeps the Pod off reserved nodes. It removes the tolerations that name their taints. The Pod
// needs a wildcard, or a toleration of its class, for other nodes too, so it then gets a node affinity.
func (e *podEdit) avoid(reserved []*affinityclass.Class, injection *affinityclass.Injection) {
	admitted := e.after
	decoded.Edit(&admitted, injection.Apply)
	asked := affinityclass.Ask(admitted.Spec.Constraints)
	for _, class := range reserved {
		if _, intrudes := asked.Intrudes(class, admitted.Spec.Tolerations); !intrudes {
			continue
		}
		if len(asked.Breaks(class)) == 0 {
			e.blockedBy = class
			return
		}
		namesTaint := func(t corev1.Toleration) bool {
			return slices.Contains(e.before.Spec.Tolerations, t) && slices.ContainsFunc(class.ExclusiveTaints(), func(taint v1alpha1.ExclusiveTaint) bool {
				return t.Key == taint.Key && (t.Value == "" || taint.Value == "" || t.Value == taint.Value)
			})
		}
		if _, intrudes := asked.Intrudes(class, slices.DeleteFunc(slices.Clone(admitted.Spec.Tolerations), namesTaint)); !intrudes {
			for _, t := range e.after.Spec.Tolerations {
				if namesTaint(t) && !slices.Contains(e.removedTaints, t.Key) {
					e.removedTaints = append(e.removedTaints, t.Key)
				}
			}
			e.after.Spec.Tolerations = slices.DeleteFunc(slices.Clone(e.after.Spec.Tolerations), namesTaint)
			continue
		}
		others := class.Complement(&corev1.Node{})
		if others == nil || len(e.excluded) == maxAvoidedClasses {
			e.blockedBy = class
			return
		}
		e.excluded = append(e.excluded, others)
	}
	exclusion, err := affinityclass.Inject(decoded.Core(&e.after), e.excluded...)
	e.err = cmp.Or(e.err, err)
	decoded.Edit(&e.after, exclusion.Apply)
}

// fields returns the changed Pod fields with their values in a JSON merge patch.
func (e *podEdit) fields() map[string]any {
	before, after := &e.before.Spec, &e.after.Spec
	fields, pairs := map[string]any{}, map[string]any{}
	for key := range e.removedPairs {
		pairs[key] = nil
	}
	for key, value := range e.added.NodeSelector {
		pairs[key] = value
	}
	if len(pairs) > 0 {
		fields[affinityclass.NodeSelectorField] = pairs
	}
	if !equality.Semantic.DeepEqual(decoded.Required(&e.before), decoded.Required(&e.after)) {
		fields[affinityclass.NodeAffinityField] = decoded.Required(&e.after)
	}
	if !slices.Equal(before.Tolerations, after.Tolerations) {
		fields[affinityclass.TolerationsField] = after.Tolerations
	}
	if before.NodeName != after.NodeName {
		fields[decoded.NodeNameField] = nil
	}
	return fields
}

// removesPlatform reports whether the edit removes a constraint without which the program may not run.
func (e *podEdit) removesPlatform() bool {
	keys := slices.Collect(maps.Keys(e.removedPairs))
	for _, requirement := range e.removedAffinity {
		keys = append(keys, requirement.Key)
	}
	return slices.ContainsFunc(keys, fixbuilder.IsPlatformLabel)
}

// conflict describes the constraints that the edit removes because they rule out a class, or returns "".
func (e *podEdit) conflict() string {
	var parts []string
	if len(e.removedPairs) > 0 {
		parts = append(parts, "nodeSelector "+labels.Set(e.removedPairs).String())
	}
	if len(e.removedAffinity) > 0 {
		parts = append(parts, "node affinity "+describeRequirements(e.removedAffinity))
	}
	return message.Quoted(strings.Join(parts, " with "))
}

func describeRequirements(requirements []corev1.NodeSelectorRequirement) string {
	var texts []string
	for _, r := range requirements {
		text := r.Key + " " + string(r.Operator)
		if len(r.Values) > 0 {
			text += " [" + cmp.Or(strings.Join(r.Values, ","), `""`) + "]"
		}
		if !slices.Contains(texts, text) {
			texts = append(texts, text)
		}
	}
	return strings.Join(texts, ", ")
}

func requiredTerms(p *decoded.Pod) []corev1.NodeSelectorTerm {
	if required := decoded.Required(p); required != nil {
		return required.NodeSelectorTerms
	}
	return nil
}

// setRequiredTerms replaces the required node affinity, or removes it if there are no terms.
func setRequiredTerms(p *decoded.Pod, terms []corev1.NodeSelectorTerm) {
	change := &affinityclass.Injection{NodeAffinity: &affinityclass.AffinityChange{}}
	if len(terms) > 0 {
		change.NodeAffinity.After = &corev1.NodeSelector{NodeSelectorTerms: terms}
	}
	decoded.Edit(p, change.Apply)
}

// deleteRequirements removes and returns the node affinity requirements that match, each passed as a
// term of its own. A term that loses all of them allows every node, so the whole affinity then goes.
func deleteRequirements(p *decoded.Pod, matches func(single corev1.NodeSelectorTerm) bool) (removed []corev1.NodeSelectorRequirement) {
	var terms []corev1.NodeSelectorTerm
	allowsAll := false
	for _, term := range requiredTerms(p) {
		kept, before := corev1.NodeSelectorTerm{}, len(removed)
		for one := range slices.Chunk(term.MatchExpressions, 1) {
			if matches(corev1.NodeSelectorTerm{MatchExpressions: one}) {
				removed = append(removed, one...)
			} else {
				kept.MatchExpressions = append(kept.MatchExpressions, one...)
			}
		}
		for one := range slices.Chunk(term.MatchFields, 1) {
			if matches(corev1.NodeSelectorTerm{MatchFields: one}) {
				removed = append(removed, one...)
			} else {
				kept.MatchFields = append(kept.MatchFields, one...)
			}
		}
		terms = append(terms, kept)
		allowsAll = allowsAll || len(removed) > before && len(kept.MatchExpressions)+len(kept.MatchFields) == 0
	}
	if allowsAll {
		terms = nil
	}
	setRequiredTerms(p, terms)
	return removed
}
