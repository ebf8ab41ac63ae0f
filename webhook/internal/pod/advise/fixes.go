package advise

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/pod/gather"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// This file writes each fix of a Pod: its text and its patch. A verdict sees only one Pod, so no fix has a command
// that edits an object.

// editedWorkload returns the object in which a user changes the Pod.
func editedWorkload(d *gather.Description) fixbuilder.Workload {
	top := d.Subject()
	if owners := d.Owners.TopLevel; len(owners) > 0 {
		top = owners[0]
	}
	w := fixbuilder.Workload{Object: verdict.FixObject(top), Template: workload.Path(top.GroupKind), Unsaved: top.UID == ""}
	if workload.IsPerNodeKind(top.GroupKind) {
		w.Template = "spec.template"
	}
	if top.GroupKind != decoded.PodKind {
		w.Source = fixbuilder.SourceOf(top, firstRelease(d))
	}
	if t := d.Template; t != nil && t.Fields == nil && w.Object == verdict.FixObject(t.Owner) {
		w.Template = t.Path
	}
	return w
}

// firstRelease returns the first release that the caller may see, or nil.
func firstRelease(d *gather.Description) *lineage.Object { return cmp.Or(visibleReleases(d)...) }

const requiredInPods = "requiredDuringSchedulingIgnoredDuringExecution"

// editFixes returns the fix that makes an edit. selector describes the constraints that the edit adds.
func (a *adviser) editFixes(e *podEdit, selector string) []fix.Fix {
	switch {
	case e.err != nil:
		return verdict.ByUser("use fewer or simpler node constraints")
	case e.blockedBy != nil:
		return a.grantOrLeave(e.blockedBy.Name())
	case len(e.excluded)+len(e.removedTaints) > 0 && a.reserverOfAllNodes() != nil: // the edit would leave it no node
		return a.grantOrLeave(a.reserverOfAllNodes().Name())
	case e.removesPlatform():
		suitable, _ := a.suitableClasses()
		var old string
		if len(a.Classes.Names) > 0 {
			old = a.Classes.Names[0]
		}
		return []fix.Fix{a.chooseFix(suitable, old)}
	}
	fields, w := e.fields(), a.workload
	if len(fields) == 0 {
		return []fix.Fix{w.Edit(fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "select only nodes that it may use"}, nil)}
	}
	if t := a.Template; t != nil && t.Fields != nil { // an operator's resource, of which only some fields are known
		f := a.describeEdit(e, selector, func(field string) string { return cmp.Or(t.Fields[field], "the Pods' "+field) })
		f.Object = verdict.FixObject(t.Owner)
		if pairs := fields[affinityclass.NodeSelectorField]; len(fields) == 1 && pairs != nil && strings.HasSuffix(f.Field, ".nodeSelector") {
			f.Patch = fix.MergePatch(map[string]any{f.Field: pairs})
		}
		return []fix.Fix{f}
	}
	if _, changed := fields[affinityclass.NodeAffinityField]; changed && a.isPerNode() && a.Template == nil {
		fields = nil // the patch would replace terms of the template that its Pods do not show
	}
	f := w.Edit(a.describeEdit(e, selector, w.Path), fields)
	// The API server accepts only additions to a gated Pod.
	removes := e.conflict() != "" || len(e.removedTaints) > 0 || a.isPinned()
	if removes && a.Kind == gather.GateRemoval && w.Kind == decoded.PodKind.Kind {
		f.Text += ", and create the Pod again"
	}
	return []fix.Fix{f}
}

// describeEdit returns a fix with one phrase for each step of the edit. The first step gives its Kind and
// Field. path locates a Pod field in the workload.
func (a *adviser) describeEdit(e *podEdit, selector string, path func(string) string) fix.Fix {
	f, steps := fix.Fix{Actor: fix.User}, []string(nil)
	step := func(kind fix.Kind, text, field string) {
		f.Kind, f.Field = cmp.Or(f.Kind, kind), cmp.Or(f.Field, path(field))
		steps = append(steps, text+" "+strings.TrimSuffix(path(field), "."+requiredInPods))
	}
	if a.written.Spec.NodeName != a.unpinned.Spec.NodeName {
		step(fix.RemoveConstraint, "remove", decoded.NodeNameField)
	} else if a.isPinned() {
		step(fix.RemoveConstraint, "remove the node's name from", affinityclass.NodeAffinityField)
	}
	replaced := func(key string) bool { _, ok := e.added.NodeSelector[key]; return ok }
	if keys := slices.DeleteFunc(slices.Sorted(maps.Keys(e.removedPairs)), replaced); len(keys) > 0 {
		step(fix.RemoveConstraint, "remove "+message.Quoted(strings.Join(keys, ", "))+" from", affinityclass.NodeSelectorField)
	}
	if len(e.removedAffinity) > 0 {
		step(fix.RemoveConstraint, "remove the conflicting requirement from", affinityclass.NodeAffinityField)
	}
	if len(e.removedTaints) > 0 {
		step(fix.RemoveToleration, "remove "+message.Quoted(strings.Join(e.removedTaints, ", "))+" from", affinityclass.TolerationsField)
	}
	// Some operators' resources have only a node affinity.
	selectorAsAffinity := len(e.added.NodeSelector) > 0 && strings.HasSuffix(path(affinityclass.NodeSelectorField), requiredInPods)
	if e.added.NodeAffinity != nil || selectorAsAffinity {
		step(fix.AddConstraints, "require "+selector+" in", affinityclass.NodeAffinityField)
	} else if len(e.added.NodeSelector) > 0 {
		step(fix.AddConstraints, "set "+selector+" in", affinityclass.NodeSelectorField)
	}
	if len(e.excluded) > 0 {
		step(fix.AddConstraints, "require "+describeClasses(e.excluded)+" in", affinityclass.NodeAffinityField)
	}
	if taints := blockingTaints(e.added.Tolerations); len(taints) > 0 {
		f.Kind, steps = cmp.Or(f.Kind, fix.AddConstraints), append(steps, "tolerate "+strings.Join(taints, ", "))
	}
	if e.conflict() != "" {
		f.Kind = fix.RemoveConstraint // also if the class's value only replaces the Pod's
	}
	f.Text = strings.Join(steps, " and ")
	return f
}

// selectAllFixes returns the fix that limits a Pod without node affinity to the nodes of several classes.
func (a *adviser) selectAllFixes(classes []*affinityclass.Class) []fix.Fix {
	var terms []corev1.NodeSelectorTerm
	var texts []string
	e := &podEdit{before: a.written, after: a.written}
	for _, class := range classes {
		terms, texts = append(terms, class.Scheduling().NodeAffinity.Required.NodeSelectorTerms...), append(texts, class.String())
	}
	e.added.NodeAffinity = &affinityclass.AffinityChange{After: &corev1.NodeSelector{NodeSelectorTerms: terms}}
	decoded.Edit(&e.after, e.added.Apply)
	if len(a.nodes()) > 0 && !a.hasNodeFor(&e.after, nil) {
		return nil // it needs the tolerations of a class
	}
	e.avoid(a.Reserved, nil)
	return a.editFixes(e, message.Quoted(strings.Join(texts, " or ")))
}

// moveFixes returns the fixes that put the Pod into a class. old is the class that it replaces, if any.
func (a *adviser) moveFixes(class *affinityclass.Class, old string) []fix.Fix {
	name := a.nameClass(class, old)
	if a.isLarge() {
		return []fix.Fix{name}
	}
	injects := a.wouldGetNamedClass()
	e := a.planEditForNodes([]*affinityclass.Class{class}, injects)
	if len(e.fields()) == 0 {
		return []fix.Fix{name}
	}
	edit := a.editFixes(e, class.String())[0]
	needsConstraints := old == "" && !injects // nothing would apply a class that it names
	onlyAdds := e.conflict() == "" && !a.isPinned()
	switch {
	case needsConstraints && a.isOfApplication() && onlyAdds:
		return []fix.Fix{name, edit}
	case needsConstraints, edit.Actor == fix.Admin, edit.Kind == fix.ChooseClass:
		return []fix.Fix{edit}
	case name.Object != edit.Object && onlyAdds, a.Classes.Origins[old] == gather.FromRelease:
		return []fix.Fix{name}
	}
	// Neither change is enough alone.
	if name.Object == edit.Object {
		name.Text = strings.TrimSuffix(name.Text, a.workload.Source) // the edit says it for both
	}
	both := name.And(edit)
	if !onlyAdds {
		both.Kind = fix.RemoveConstraint
	}
	return []fix.Fix{both}
}

// nameClass returns the fix that names a class in the place where the old one is named.
func (a *adviser) nameClass(class *affinityclass.Class, old string) fix.Fix {
	origin := a.Classes.Origins[old]
	namedByRelease := origin == gather.FromRelease || old == "" && !a.isDaemonSet()

	switch {
	case origin == gather.FromDefault && a.Tenancy.DefaultByNamespace:
		f := fix.Fix{
			Kind: fix.NameClass, Actor: fix.Admin, Text: fmt.Sprintf("make %q the namespace's default class", class.Name()),
			Object: fix.Object{Kind: decoded.NamespaceKind.Kind, Name: a.Namespace}, Field: "metadata.annotations",
		}
		return fixbuilder.WithDryRun(f, "annotate --overwrite", policy.DefaultClassAnnotation+"="+class.Name())
	case len(a.Owners.Branches) > 0 && namedByRelease:
		return a.nameClassOfRelease(class.Name())
	case origin == gather.FromRelease: // Settings.Class
		return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: fmt.Sprintf("use class %q", class.Name())}
	default:
		return a.workload.NameClass(class.Name(), a.AnnotatedClass() != "")
	}
}

func (a *adviser) nameClassOfRelease(class string) fix.Fix {
	release := firstRelease(a.Description)
	edited := fixbuilder.Workload{Object: verdict.FixObject(release), Source: fixbuilder.SourceOf(release, nil)}
	field := classref.ValuesField

	switch {
	case lineage.IsApplication(release):
		own := release.Labels
		application := fix.Object{Group: own[lineage.LabelApplicationGroup], Kind: own[lineage.LabelApplicationKind], Namespace: release.Namespace, Name: own[lineage.LabelApplicationName]}
		edited = fixbuilder.Workload{Object: application}
		field = classref.ApplicationField
	case release.Release == nil || release.Release.Class == "":
		f := edited.NameClass(class, false)
		f.Actor = a.editorOf(release)
		return f
	}

	return fix.Fix{
		Kind: fix.NameClass, Actor: a.editorOf(release), Text: fmt.Sprintf("set %s: %s in %s %s%s", field, class, edited.Kind, edited.Name, edited.Source),
		Object: edited.Object, Field: field, Patch: fix.MergePatch(map[string]any{field: class}),
	}
}

func (a *adviser) editorOf(release *lineage.Object) fix.Actor {
	if release.Namespace != a.Namespace {
		return fix.Admin
	}
	return fix.User
}

// deliverToPods returns the fix that turns on injection for the Pod's release, if it has one and the
// server supports that.
func (a *adviser) deliverToPods() (fix.Fix, bool) {
	if len(a.Owners.Branches) == 0 || a.Settings.NoPodDelivery {
		return fix.Fix{}, false
	}
	release, pair := a.Owners.Branches[0].Releases()[0], delivery.FormAnnotation+"="+string(delivery.Pod)
	f := fix.Fix{Kind: fix.DeliverToPods, Actor: a.editorOf(release), Object: verdict.FixObject(release), Field: "metadata.annotations",
		Text: fmt.Sprintf("set the annotation %s on HelmRelease %s%s", pair, release.Name, fixbuilder.SourceOf(release, nil))}
	f.Patch = fix.MergePatch(map[string]any{f.Field: map[string]delivery.Form{delivery.FormAnnotation: delivery.Pod}})
	if lineage.IsApplication(release) { // the platform writes that release
		f.Actor = fix.Admin
	}
	if release.UID != "" {
		f.Text += "; the upgrade may restart Pods"
	}
	return f, true
}

// enableInjection returns the fix that turns on injection. That moves every Pod of the namespace that has a class.
func (a *adviser) enableInjection() fix.Fix {
	f := fix.Fix{
		Kind: fix.EnableInjection, Actor: fix.Admin, Text: "turn on injection; check the effect first",
		Object: fix.Object{Kind: decoded.NamespaceKind.Kind, Name: a.Namespace}, Field: "metadata.labels",
	}
	return fixbuilder.WithAffinityctl(f, "adopt %s --inject", a.Namespace)
}

// recreate returns the fix for a DaemonSet or a gated Pod whose injection is missing or outdated.
func (a *adviser) recreate() fix.Fix {
	f := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: a.workload.Object}
	switch {
	case a.isDaemonSet():
		f.Text = "roll out the DaemonSet again; " + fixbuilder.RestartsDaemonSet
		return f
	case a.workload.Kind == decoded.PodKind.Kind:
		f.Text = "delete the Pod and create it again"
		return f
	}

	f.Text = "delete the Pod, so that it is replaced"
	f.Object = fix.Object{Kind: decoded.PodKind.Kind, Namespace: a.Namespace, Name: a.Pod.Metadata.Name}
	if controller := a.Controller(); controller == nil || controller.Group != "apps" {
		f.Text += "; its controller may count a deleted Pod as failed"
	}
	return f
}

func changeQueue(flavors string) fix.Fix {
	return fix.Fix{Kind: fix.ChangeQueue, Actor: fix.User, Text: "submit it to a queue whose flavors " + flavors}
}
