package review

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
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file writes each fix of a Pod: its text, and its command or patch.

// editedWorkload returns the object in which a user changes the Pod.
func (p *podReview) editedWorkload() fix.Workload {
	top := p.request.Subject()
	if owners := p.topLevelOwners(); len(owners) > 0 {
		top = owners[0]
	}
	w := fix.Workload{Object: fixObject(top), Template: workload.Path(top.GroupKind), Unsaved: top.UID == ""}
	if top.GroupKind != podKind {
		w.Deployer = fix.DeployerOf(top.Labels, top.Annotations)
	}
	if t := p.request.Template; t != nil && t.Fields == nil && w.Object == fixObject(t.Owner) {
		w.Template = t.Path
	}
	return w
}

// editFixes returns the fix that makes an edit. selector describes the constraints that the edit adds.
func (a *adviser) editFixes(e *podEdit, selector string) []Fix {
	switch {
	case e.err != nil:
		return byUser("use fewer or simpler node constraints")
	case e.blockedBy != nil:
		return []Fix{grantClass(a.request.Namespace, e.blockedBy.Name(), a.policies)}
	}
	fields, w := e.fields(), a.workload
	if len(fields) == 0 {
		return []Fix{w.Edit(Fix{Kind: fix.Correct, Actor: fix.User, Text: "select only nodes that it may use"}, nil)}
	}
	if t := a.request.Template; t != nil && t.Fields != nil { // an operator's resource, of which only some fields are known
		f := a.describeEdit(e, selector, func(field string) string { return cmp.Or(t.Fields[field], "the Pods' "+field) })
		f.Object = fixObject(t.Owner)
		if pairs := fields[affinityclass.NodeSelectorField]; len(fields) == 1 && pairs != nil && strings.HasSuffix(f.Field, ".nodeSelector") {
			f.Patch = fix.MergePatch(map[string]any{f.Field: pairs})
		}
		return []Fix{f}
	}
	if _, changed := fields[affinityclass.NodeAffinityField]; changed && a.isDaemonSet() && a.request.Template == nil {
		fields = nil // the patch would replace terms of the template that its Pods do not show
	}
	f := w.Edit(a.describeEdit(e, selector, w.Path), fields)
	// The API server accepts only additions to a gated Pod.
	if removes := e.conflict() != "" || len(e.removedTaints) > 0 || a.isPinned(); removes && a.request.ready != nil && w.Kind == podKind.Kind {
		f.Text += ", and create the Pod again"
	}
	return []Fix{f}
}

// describeEdit returns a fix with one phrase for each step of the edit. The first step gives its Kind and
// Field. path locates a Pod field in the workload.
func (a *adviser) describeEdit(e *podEdit, selector string, path func(string) string) Fix {
	f, steps := Fix{Actor: fix.User}, []string(nil)
	step := func(kind fix.Kind, text, field string) {
		f.Kind, f.Field = cmp.Or(f.Kind, kind), cmp.Or(f.Field, path(field))
		steps = append(steps, text+" "+strings.TrimSuffix(path(field), "."+requiredInPods))
	}
	if a.written.Spec.NodeName != a.unpinned.Spec.NodeName {
		step(fix.RemoveConstraint, "remove", nodeNameField)
	} else if a.isPinned() {
		step(fix.RemoveConstraint, "remove the node's name from", affinityclass.NodeAffinityField)
	}
	replaced := func(key string) bool { _, ok := e.added.NodeSelector[key]; return ok }
	if keys := slices.DeleteFunc(slices.Sorted(maps.Keys(e.removedPairs)), replaced); len(keys) > 0 {
		step(fix.RemoveConstraint, "remove "+quoted(strings.Join(keys, ", "))+" from", affinityclass.NodeSelectorField)
	}
	if len(e.removedAffinity) > 0 {
		step(fix.RemoveConstraint, "remove the conflicting requirement from", affinityclass.NodeAffinityField)
	}
	if len(e.removedTaints) > 0 {
		step(fix.RemoveToleration, "remove "+quoted(strings.Join(e.removedTaints, ", "))+" from", affinityclass.TolerationsField)
	}
	// Some operators' resources have only a node affinity.
	if e.added.NodeAffinity != nil || len(e.added.NodeSelector) > 0 && strings.HasSuffix(path(affinityclass.NodeSelectorField), requiredInPods) {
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
	f.Text = strings.Join(steps, " and ")
	return f
}

// selectAllFixes returns the fix that limits a Pod without node affinity to the nodes of several classes.
func (a *adviser) selectAllFixes(classes []*affinityclass.Class) []Fix {
	var terms []corev1.NodeSelectorTerm
	var texts []string
	e := &podEdit{before: a.written, after: a.written}
	for _, class := range classes {
		terms, texts = append(terms, class.Scheduling().NodeAffinity.Required.NodeSelectorTerms...), append(texts, class.String())
	}
	e.added.NodeAffinity = &affinityclass.AffinityChange{After: &corev1.NodeSelector{NodeSelectorTerms: terms}}
	e.after.edit(e.added.Apply)
	if len(a.nodes()) > 0 && !a.hasNodeFor(&e.after, nil) {
		return nil // it needs the tolerations of a class
	}
	e.avoid(a.reserved, nil)
	return a.editFixes(e, quoted(strings.Join(texts, " or ")))
}

// moveFixes returns the fixes that put the Pod into a class. old is the class that it replaces, if any.
func (a *adviser) moveFixes(class *affinityclass.Class, old string) []Fix {
	name := a.nameClass(class.Name(), old)
	if a.isLarge() {
		return []Fix{name}
	}
	injects := a.injects && a.request.ready == nil // an existing Pod is not injected again
	e := a.planEdit([]*affinityclass.Class{class}, injects)
	if len(e.fields()) == 0 {
		return []Fix{name}
	}
	edit := a.editFixes(e, class.String())[0]
	switch {
	case old == "" && !injects && len(branches(a.outcome)) > 0 && lineage.IsApplication(a.visibleReleases()[0]) && e.conflict() == "" && !a.isPinned():
		return []Fix{name, edit} // the chart of an application applies its class
	case old == "" && !injects, edit.Actor == fix.Admin:
		return []Fix{edit}
	case name.Object != edit.Object && e.conflict() == "" && !a.isPinned(), a.origins[old] == fromRelease:
		return []Fix{name}
	}
	// Neither change is enough alone.
	unsaved := *a
	unsaved.workload.Unsaved, unsaved.workload.Deployer = true, ""
	return []Fix{unsaved.nameClass(class.Name(), old).And(edit)}
}

// nameClass returns the fix that names a class in the place where the old one is named.
func (a *adviser) nameClass(class, old string) Fix {
	switch origin := a.origins[old]; {
	case origin == fromDefault && a.tenancy.DefaultByNamespace:
		return annotateNamespace(fix.NameClass, a.request.Namespace, "correct the default", policy.DefaultClassAnnotation, class)
	case len(branches(a.outcome)) > 0 && (origin == fromRelease || old == "" && !a.isDaemonSet()):
		return a.nameClassOfRelease(class)
	case origin == fromRelease: // Options.Class
		return Fix{Kind: fix.Correct, Actor: fix.User, Text: fmt.Sprintf("use class %q", class)}
	default:
		return a.workload.NameClass(class, a.request.Pod.Metadata.Annotations[policy.ClassAnnotation] != "", origin == fromAnnotation)
	}
}

func (a *adviser) nameClassOfRelease(class string) Fix {
	release := a.visibleReleases()[0]
	object, field := fixObject(release), valuesField
	switch own := release.Labels; {
	case lineage.IsApplication(release):
		object.Group, object.Kind, object.Name = own[lineage.LabelApplicationGroup], own[lineage.LabelApplicationKind], own[lineage.LabelApplicationName]
		field = applicationField
	case release.Release == nil || release.Release.Class == "":
		f := fix.Workload{Object: object, Unsaved: release.UID == ""}.NameClass(class, false, true)
		f.Actor = a.editorOf(release)
		return f
	}
	return Fix{Kind: fix.NameClass, Actor: a.editorOf(release), Text: fmt.Sprintf("set %s: %s in %s %s", field, class, object.Kind, object.Name),
		Object: object, Field: field, Patch: fix.MergePatch(map[string]any{field: class})}
}

func (a *adviser) editorOf(release *lineage.Object) fix.Actor {
	if release.Namespace != a.request.Namespace {
		return fix.Admin
	}
	return fix.User
}

// deliverToPods returns the fix that turns on injection for the Pod's release, if it has one and the
// server supports that.
func (a *adviser) deliverToPods() (Fix, bool) {
	if len(branches(a.outcome)) == 0 || a.options.NoPodDelivery {
		return Fix{}, false
	}
	release, pair := branches(a.outcome)[0].Releases()[0], delivery.FormAnnotation+"="+string(delivery.Pod)
	f := Fix{Kind: fix.DeliverToPods, Actor: a.editorOf(release), Object: fixObject(release), Field: "metadata.annotations",
		Text: fmt.Sprintf("set the annotation %s on HelmRelease %s", pair, release.Name)}
	f.Patch = fix.MergePatch(map[string]any{f.Field: map[string]delivery.Form{delivery.FormAnnotation: delivery.Pod}})
	if lineage.IsApplication(release) { // the platform writes that release
		f.Actor = fix.Admin
	}
	verb := "annotate"
	if _, set := release.Annotations[delivery.FormAnnotation]; set {
		verb += " --overwrite"
	}
	if command := f.Object.Kubectl(verb, pair); command != "" && release.UID != "" {
		f.Text, f.Command = "turn on injection", command
	}
	return f, true
}

func (a *adviser) enableInjection() Fix {
	namespace := fix.Object{Kind: namespaceKind.Kind, Name: a.request.Namespace}
	return Fix{Kind: fix.EnableInjection, Actor: fix.Admin, Text: "turn on injection", Object: namespace, Field: "metadata.labels",
		Command: namespace.Kubectl("label --overwrite", policy.InjectLabel+"=true")}
}

// recreate returns the fix for a DaemonSet or a gated Pod whose injection is missing or outdated.
func (a *adviser) recreate() Fix {
	f := Fix{Kind: fix.Recreate, Actor: fix.User, Object: a.workload.Object}
	switch {
	case a.isDaemonSet() && a.workload.Kind == daemonSetKind.Kind, a.workload.Group == "apps" && a.workload.Kind == "Deployment":
		f.Text, f.Command = "restart it", f.Object.Kubectl("rollout restart")
	case a.isDaemonSet():
		f.Text = "restart the DaemonSet"
	case a.workload.Kind == podKind.Kind:
		f.Text = "delete the Pod and create it again"
	default:
		f.Object = fix.Object{Kind: podKind.Kind, Namespace: a.request.Namespace, Name: a.request.Pod.Metadata.Name}
		f.Text, f.Command = "have the Pod replaced", f.Object.Kubectl("delete")
	}
	return f
}

func changeQueue(flavors string) Fix {
	return Fix{Kind: fix.ChangeQueue, Actor: fix.User, Text: "submit it to a queue whose flavors " + flavors}
}

// grantClass returns the fix that lets a namespace use a class. It never starts an allow-list, which
// would deny the namespace's other Pods.
func grantClass(namespace, class string, policies *policy.Snapshot) Fix {
	tenancy := policies.Tenancy(namespace)
	if !tenancy.Restricted || tenancy.SelfRestricted && tenancy.Allows(class) {
		return Fix{Kind: fix.SeparateNamespace, Actor: fix.Admin, Text: fmt.Sprintf("give it a new namespace annotated %s=%s, which restricts all Pods there", policy.AllowedClassesAnnotation, quoted(class))}
	}
	if settings, _ := policies.Namespace(namespace); settings.Restricted && !tenancy.Tenant {
		return annotateNamespace(fix.AllowClass, namespace, "allow the class", policy.AllowedClassesAnnotation, strings.Join(append(settings.Allowed(), class), ","))
	}
	return Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: fmt.Sprintf("add %s to %s", quoted(class), allowListOf(namespace, tenancy))}
}

// allowListOf names the lists that restrict a namespace.
func allowListOf(namespace string, tenancy *policy.Tenancy) string {
	var lists []string
	if tenancy.Tenant {
		lists = append(lists, allowedField+" of its Tenants")
	}
	if !tenancy.RestrictedByNamespace {
		namespace = tenancy.RestrictedByAncestor
	}
	if namespace != "" {
		lists = append(lists, "annotation "+policy.AllowedClassesAnnotation+" of namespace "+namespace)
	}
	return strings.Join(lists, " and ")
}

func annotateNamespace(kind fix.Kind, name, text, key, value string) Fix {
	namespace := fix.Object{Kind: namespaceKind.Kind, Name: name}
	return Fix{Kind: kind, Actor: fix.Admin, Text: text, Object: namespace, Field: "metadata.annotations", Command: namespace.Kubectl("annotate --overwrite", key+"="+value)}
}
