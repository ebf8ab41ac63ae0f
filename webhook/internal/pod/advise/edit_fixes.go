package advise

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file turns a podEdit into a fix: its text and its patch.

// requiredInPods is the last element of the path of a required node affinity. The text of a fix leaves it out.
const requiredInPods = "requiredDuringSchedulingIgnoredDuringExecution"

// editFixes returns the fix that makes an edit, or the alternatives if the edit would not help. selector describes
// the constraints that the edit adds.
func (a *adviser) editFixes(e *podEdit, selector string) []fix.Fix {
	leavesReservedNodes := e.outside != nil || len(e.removedTaints) > 0
	failure, _ := errors.AsType[*affinityclass.InjectionError](e.err)
	switch {
	case failure != nil && failure.ClassIsEmpty:
		return verdict.ByAdmin(fmt.Sprintf("correct the nodeSelector or the nodeSelectorTerms of AffinityClass %q", failure.Class))
	case e.err != nil:
		return verdict.ByUser("use fewer or simpler node constraints")
	case e.blockedBy != nil:
		return a.leaveOrGrant(e.blockedBy.Name())
	case leavesReservedNodes && a.reserverOfAllNodes() != nil: // the edit would leave the Pod no node
		return a.leaveOrGrant(a.reserverOfAllNodes().Name())
	case e.removesPlatform(): // its program may not run in the class, so another class comes first
		suitable := a.suitableClasses() // chooseFix also handles an empty list
		var old string
		if len(a.Classes.Names) > 0 {
			old = a.Classes.Names[0]
		}
		choice := a.chooseFix(suitable, old)
		choice.LeavesClass = old != ""
		return []fix.Fix{choice, fixbuilder.DroppingPlatform(a.editFix(e, selector))}
	}
	return []fix.Fix{a.editFix(e, selector)}
}

func (a *adviser) editFix(e *podEdit, selector string) fix.Fix {
	// fields has the new values of the Pod fields that the edit changes. They become the patch.
	fields := e.fields()
	if len(fields) == 0 { // no concrete edit was found
		return a.workload.Edit(fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "select only nodes that it may use"}, nil)
	}
	isOperatorResource := a.Template.IsOperatorResource()
	if isOperatorResource {
		return a.editOperatorResource(e, fields, selector)
	}

	// A per-node controller, such as that of DaemonSets, overwrites the node affinity of each Pod. A patch that
	// is built from such a Pod would discard the node affinity of the template.
	_, changesAffinity := fields[affinityclass.NodeAffinityField]
	if changesAffinity && a.isPerNode() && a.Template == nil {
		fields = nil // so the fix gets no patch
	}
	f := a.workload.Edit(a.describeEdit(e, selector, a.workload.Path), fields)

	if removes := e.conflict() != "" || len(e.removedTaints) > 0 || a.isPinned(); removes {
		f = a.thenRecreateGatedPod(f)
	}
	return f
}

// thenRecreateGatedPod extends a fix that removes something. The API server accepts only additions to a gated Pod.
func (a *adviser) thenRecreateGatedPod(f fix.Fix) fix.Fix {
	if a.Kind == gather.GateRemoval && a.workload.Kind == decoded.PodKind.Kind {
		f.Then = fixbuilder.RecreatePod
	}
	return f
}

// editOperatorResource returns the fix that makes an edit in an operator's resource. Only some of its fields are
// known, so the fix has a patch only if it changes nothing but a nodeSelector. fields is e.fields().
func (a *adviser) editOperatorResource(e *podEdit, fields map[string]any, selector string) fix.Fix {
	path := func(field string) string { return cmp.Or(a.Template.Fields[field], "the Pods' "+field) }
	f := a.describeEdit(e, selector, path)
	f.Object = verdict.FixObject(a.Template.Owner)

	pairs := fields[affinityclass.NodeSelectorField]
	if len(fields) == 1 && pairs != nil && strings.HasSuffix(f.Field, ".nodeSelector") {
		f.Patch = fix.MergePatch(map[string]any{f.Field: pairs})
	}
	return f
}

// describeEdit returns a fix with one phrase for each step of the edit. The first step gives its Kind and
// Field. path locates a Pod field in the workload.
func (a *adviser) describeEdit(e *podEdit, selector string, path func(string) string) fix.Fix {
	f := fix.Fix{Actor: fix.User}
	var steps []string
	step := func(kind fix.Kind, text, field string) {
		f.Kind = cmp.Or(f.Kind, kind)
		f.Field = cmp.Or(f.Field, path(field))
		steps = append(steps, text+" "+strings.TrimSuffix(path(field), "."+requiredInPods))
	}

	// The removals come first.
	removesNodeName := a.written.Spec.NodeName != a.unpinned.Spec.NodeName
	if removesNodeName {
		step(fix.RemoveConstraint, "remove", decoded.NodeNameField)
	} else if a.isPinned() {
		step(fix.RemoveConstraint, "remove the node's name from", affinityclass.NodeAffinityField)
	}
	// A key that only gets a new value is mentioned among the additions.
	removedKeys := slices.DeleteFunc(slices.Sorted(maps.Keys(e.removedPairs)), func(key string) bool {
		_, getsNewValue := e.added.NodeSelector[key]
		return getsNewValue
	})
	if len(removedKeys) > 0 {
		step(fix.RemoveConstraint, "remove "+message.Quoted(strings.Join(removedKeys, ", "))+" from", affinityclass.NodeSelectorField)
	}
	if len(e.removedAffinity) > 0 {
		step(fix.RemoveConstraint, "remove the conflicting requirement from", affinityclass.NodeAffinityField)
	}
	if len(e.removedTaints) > 0 {
		step(fix.RemoveToleration, "remove "+message.Quoted(strings.Join(e.removedTaints, ", "))+" from", affinityclass.TolerationsField)
	}

	// The additions follow. Some operators' resources have a node affinity in place of a nodeSelector.
	selectorAsAffinity := len(e.added.NodeSelector) > 0 && strings.HasSuffix(path(affinityclass.NodeSelectorField), requiredInPods)
	if e.added.NodeAffinity != nil || selectorAsAffinity {
		step(fix.AddConstraints, "require "+selector+" in", affinityclass.NodeAffinityField)
	} else if len(e.added.NodeSelector) > 0 {
		step(fix.AddConstraints, "set "+selector+" in", affinityclass.NodeSelectorField)
	}
	if e.outside != nil {
		step(fix.AddConstraints, "require "+e.outside.String()+" in", affinityclass.NodeAffinityField)
	}
	if taints := blockingTaints(e.added.Tolerations); len(taints) > 0 {
		// This phrase names no field, so it does not use step.
		f.Kind = cmp.Or(f.Kind, fix.AddConstraints)
		steps = append(steps, "tolerate "+strings.Join(taints, ", "))
	}

	// A conflict makes the fix a removal, even if its only step sets a new value for the conflicting key.
	if e.conflict() != "" {
		f.Kind = fix.RemoveConstraint
	}
	f.Text = strings.Join(steps, " and ")
	return f
}

// selectAllFixes returns the fix that limits a Pod without node affinity to the nodes of several classes.
func (a *adviser) selectAllFixes(classes []*affinityclass.Class) []fix.Fix {
	var terms []corev1.NodeSelectorTerm
	var texts []string
	for _, class := range classes {
		terms = append(terms, class.Scheduling().NodeAffinity.Required.NodeSelectorTerms...)
		texts = append(texts, class.String())
	}

	e := &podEdit{before: a.written, after: a.written}
	e.added.NodeAffinity = &affinityclass.AffinityChange{After: &corev1.NodeSelector{NodeSelectorTerms: terms}}
	e.after.Edit(e.added.Apply)

	// The edit adds the node affinity of the classes, but not their tolerations. Offer no fix if the edited Pod would
	// find no node, for example because the nodes of all the classes are tainted.
	if len(a.nodes()) > 0 && !a.hasNodeFor(&e.after) {
		return nil
	}

	// Extend the edit so that it keeps the Pod off the nodes that are reserved for other namespaces.
	var noInjection *affinityclass.Injection // the Pod still names no class after the edit
	e.avoid(a.Reserved, noInjection)
	return a.editFixes(e, message.Quoted(strings.Join(texts, " or ")))
}
