package fixbuilder

import (
	"cmp"
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file builds the fixes that put a workload in a class. NameClass names one class. The others leave the choice to a
// person, because a class stands for more than its nodes show, such as a jurisdiction, a customer or a price. Nor do they
// claim that a class suits the workload, because nothing shows on which architectures its images run.

// Annotate returns the fix that sets the class annotation of the workload itself.
func (w Workload) Annotate(class string) fix.Fix { return w.NameClass(class, false) }

// NameClass returns the fix that sets the class annotation of the workload, or of its Pod template.
func (w Workload) NameClass(class string, inTemplate bool) fix.Fix {
	const field = "metadata.annotations"
	const annotation = "the annotation " + policy.ClassAnnotation
	fields := map[string]any{field: map[string]string{policy.ClassAnnotation: class}}
	f := fix.Fix{Kind: fix.NameClass, Actor: fix.User, Object: w.Object, Field: field}

	var place string
	if inTemplate && w.Template != "" {
		place = " in " + w.Template
	}
	f.Text, f.ClassPlace = "set "+annotation+"="+class+place, annotation+place
	if inTemplate || w.isPod() {
		f.Field = w.Path(field)
		return w.Edit(f, fields)
	}

	f.Preposition, f.Source = "on", w.Source
	f.Patch = fix.MergePatch(fields)
	return f
}

// ChooseClass returns the fix that asks a person to name one of the classes. naming is a fix that names any class, and
// shows who does that and where. Its object may be another than the workload, such as its HelmRelease.
func (w Workload) ChooseClass(naming fix.Fix, classes []*affinityclass.Class) fix.Fix {
	var names []string
	for _, class := range classes {
		names = append(names, class.Name())
	}
	text := "choose a class (" + w.listOrCommand(names) + ")"

	var wording fix.Wording
	isOnWorkload := naming.Object == w.Object
	if place := cmp.Or(naming.ClassPlace, naming.Field); place != "" {
		text += ", and name it in " + place
		objectIsObvious := isOnWorkload && w.InTitle && w.Source == "" // a chart or a repository has other objects too
		if !objectIsObvious {
			wording.Preposition = "of"
		}
	}
	if isOnWorkload {
		wording.Source = w.Source
	}
	return asChoice(naming, text, wording)
}

// SelectNodesOfClass is like ChooseClass for a workload to which nothing would apply a named class. It lists the
// selectors of the classes, one of which the person copies into the Pod's nodeSelector.
func (w Workload) SelectNodesOfClass(classes []*affinityclass.Class) fix.Fix {
	var selectors []string
	for _, class := range classes {
		selectors = append(selectors, fmt.Sprintf("%s (%s)", class.Name(), message.Quoted(class.String())))
	}

	field := w.Path(affinityclass.NodeSelectorField)
	text := "select the nodes of a class in " + field + ": " + w.listOrCommand(selectors)
	return w.Edit(fix.Fix{Kind: fix.ChooseClass, Actor: fix.User, Field: field, Text: text, SelectsNodes: true}, nil)
}

// WithClasses returns choice, a fix of the kind fix.ChooseClass, with another list of classes.
func (w Workload) WithClasses(choice fix.Fix, classes []*affinityclass.Class) fix.Fix {
	if choice.SelectsNodes {
		return w.SelectNodesOfClass(classes)
	}
	return w.ChooseClass(choice, classes)
}

// ReplaceClass is like ChooseClass for a workload that needs a class which its namespace may not use. It lists no
// classes: an admin may only have forgotten the grant, and nothing shows on which other nodes the program can run.
func (w Workload) ReplaceClass(naming fix.Fix) fix.Fix {
	wording := classref.NameAnother.Wording
	if naming.Object == w.Object {
		wording.Source = w.Source
	} else if naming.Object.Name != "" {
		wording.Preposition = "on"
	}
	return asChoice(naming, classref.NameAnother.Text, wording)
}

// asChoice returns a fix that edits the same place as naming, and has no patch.
func asChoice(naming fix.Fix, text string, wording fix.Wording) fix.Fix {
	return fix.Fix{
		Kind: fix.ChooseClass, Actor: naming.Actor, Text: text, Wording: wording,
		Object: naming.Object, Field: naming.Field, ClassPlace: naming.ClassPlace, LeavesClass: naming.LeavesClass,
	}
}

// RemoveExcludingConstraints is the second edit of a choice among classes that the Pod's own constraints rule out.
const RemoveExcludingConstraints = "remove the node constraints that exclude that class"

// listOrCommand lists the classes. If there are none, it points to the command that lists those of the namespace.
func (w Workload) listOrCommand(classes []string) string {
	return cmp.Or(ListClasses(classes), "see affinityctl classes -n "+fix.Argument(w.Namespace, "NAMESPACE"))
}

// maxListedClasses keeps a list of classes within the length of an admission warning.
const maxListedClasses = 6

// ListClasses names the classes among which a person must choose.
func ListClasses(names []string) string {
	return bounded.JoinTruncated(names, maxListedClasses, len(names))
}
