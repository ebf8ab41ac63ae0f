// Package fixbuilder builds the fixes that both a verdict and a scan offer for a workload. Their patches are
// proposals: check prints them for files, and a scan prints them only after it has tried them.
package fixbuilder

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// Workload is the object that a user edits to change a Pod: its top-level owner, or the Pod itself.
type Workload struct {
	fix.Object
	// Template is the path of the Pod template. It is empty for a Pod, and if the path is not known.
	Template string
	// Source is the result of SourceOf.
	Source string
	// Unsaved is set for an object from a file, which no kubectl command can change.
	Unsaved bool
	// InTitle is set if a report names the object above the fix. The denial of a Pod names only that Pod.
	InTitle bool
}

// StandsAlone reports whether a Pod with these owners is no replica of them. A Pod, a Service or a ConfigMap has no
// template, and owns Pods only so that they are deleted with it, as in Spark and vcluster.
func StandsAlone(owners []metav1.OwnerReference) bool {
	mayHaveReplicas := func(owner metav1.OwnerReference) bool {
		return owner.APIVersion != "v1" || owner.Kind == "ReplicationController" || owner.Kind == "Node"
	}
	return len(owners) > 0 && !slices.ContainsFunc(owners, mayHaveReplicas)
}

// SourceOf returns the clause that says where to change an object, if a tool would revert a direct edit.
// Otherwise it returns "". release is the HelmRelease of the object. Either may be nil.
func SourceOf(object, release *lineage.Object) string {
	if object == nil {
		return ""
	}

	deployer := lineage.DeployerOf(object.Labels, object.Annotations)
	isStoredHook := object.Annotations[lineage.AnnotationHelmHook] != "" && object.UID != ""
	switch {
	case deployer == nil && isStoredHook: // Helm creates it from the chart for each run
	case deployer == nil:
		return ""
	case deployer.Kind == lineage.DeployerArgoCD:
		return ", in Git (Argo CD manages it)"
	case deployer.Kind == lineage.DeployerFlux:
		return ", in Git (Flux manages it)"
	}

	// Helm manages the object. Its HelmRelease may in turn come from Git, which is then named too.
	const chart = ", through its Helm chart"
	ofRelease := SourceOf(release, nil)
	if ofRelease == chart {
		return chart // Helm also manages the HelmRelease, so do not repeat the clause
	}
	return chart + ofRelease
}

// RestartsDaemonSet is the cost of any change to a DaemonSet's template or class.
const RestartsDaemonSet = "this restarts its Pods and may take it off some nodes"

// PostponeRestart is the advice for a DaemonSet that a restart would leave without a node.
const PostponeRestart = "do not restart it yet, because the policy would leave it no node; first correct its class or its node constraints, or ask an admin for an AffinityExemption"

func (w Workload) isPod() bool { return w.Group == "" && w.Kind == "Pod" }

func (w Workload) hasImmutableTemplate() bool {
	isJob := w.Group == "batch" && w.Kind == "Job"
	isBroadcastJob := w.Group == "apps.kruise.io" && w.Kind == "BroadcastJob"
	return isJob || isBroadcastJob
}

// Path returns the path of a Pod field in the workload.
func (w Workload) Path(podField string) string {
	return strings.TrimPrefix(w.Template+"."+podField, ".")
}

// Edit completes a fix that sets the given Pod fields, as in fix.MergePatch. It sets Object and Patch, and
// adds to Text where the change must be made.
func (w Workload) Edit(f fix.Fix, podFields map[string]any) fix.Fix {
	f.Object = w.Object
	if w.Template == "" && !w.isPod() {
		// The path of the template is not known, so the fix has neither a field nor a patch.
		f.Text += " " + w.describeUnknownTemplate()
		f.Field = ""
	} else if len(podFields) > 0 {
		fields := map[string]any{}
		for field, value := range podFields {
			fields[w.Path(field)] = value
		}
		f.Patch = fix.MergePatch(fields)
	}

	if w.Source != "" {
		f.Text += w.Source
	} else if w.hasImmutableTemplate() && !w.Unsaved {
		f.Text += ", and create the " + w.Kind + " again"
	}
	return f
}

// describeUnknownTemplate says where to edit the Pods of an owner whose template has no known path. Only the kinds in
// the operator table are known to hold their own settings. Those of a Certificate, for example, are in its Issuer.
func (w Workload) describeUnknownTemplate() string {
	if workload.Operators().Has(schema.GroupKind{Group: w.Group, Kind: w.Kind}) {
		return fmt.Sprintf("for the Pods of %s %s", w.Kind, w.Name)
	}
	return fmt.Sprintf("in the Pod settings of %s %s or of an object that it refers to", w.Kind, w.Name)
}

// Annotate returns the fix that sets the class annotation of the workload itself.
func (w Workload) Annotate(class string) fix.Fix { return w.NameClass(class, false) }

// NameClass returns the fix that sets the class annotation of the workload, or of its Pod template.
func (w Workload) NameClass(class string, inTemplate bool) fix.Fix {
	const field = "metadata.annotations"
	fields := map[string]any{field: map[string]string{policy.ClassAnnotation: class}}
	f := fix.Fix{Kind: fix.NameClass, Actor: fix.User, Text: "set the annotation " + policy.ClassAnnotation + "=" + class, Object: w.Object, Field: field}

	if inTemplate || w.isPod() {
		f.Field = w.Path(field)
		if w.Template != "" {
			f.Text += " in " + w.Template
		}
		return w.Edit(f, fields)
	}

	f.Text += fmt.Sprintf(" on %s %s%s", w.Kind, w.Name, w.Source)
	f.Patch = fix.MergePatch(fields)
	return f
}

// maxListedClasses keeps a list of classes within the length of an admission warning.
const maxListedClasses = 6

// ListClasses names the classes among which a person must choose.
func ListClasses(names []string) string {
	return bounded.JoinTruncated(names, maxListedClasses, len(names))
}

// ChooseClass turns a fix that names a class into one that leaves the choice among the classes to a person.
// A class stands for more than its nodes show, such as a jurisdiction, a customer or a price. Nor does the text claim
// that a class suits the workload, because nothing shows on which architectures its images run.
//
// If the fix is about the Pod's nodeSelector, the result lists the selectors to copy. Without classes, it points to the
// command that lists them.
func (w Workload) ChooseClass(naming fix.Fix, classes []*affinityclass.Class) fix.Fix {
	var names, selectors []string
	for _, class := range classes {
		names = append(names, class.Name())
		selectors = append(selectors, fmt.Sprintf("%s (%s)", class.Name(), message.Quoted(class.String())))
	}
	seeAll := "see affinityctl classes -n " + fix.Argument(w.Namespace, "NAMESPACE")

	selectorField := w.Path(affinityclass.NodeSelectorField)
	hasUnknownTemplate := naming.Field == "" && naming.Object == w.Object && naming.Kind == fix.ChooseClass // see Edit
	if naming.Field == selectorField || hasUnknownTemplate {
		text := "select the nodes of a class in " + selectorField + ": " + cmp.Or(ListClasses(selectors), seeAll)
		return w.Edit(fix.Fix{Kind: fix.ChooseClass, Actor: fix.User, Field: selectorField, Text: text}, nil) // no patch
	}

	const annotations = "metadata.annotations"
	object := naming.Object
	place := naming.Field
	// For the field spec.template.metadata.annotations, template is "spec.template.". For the object's own, it is empty.
	if template, isAnnotation := strings.CutSuffix(naming.Field, annotations); isAnnotation {
		place = "the annotation " + policy.ClassAnnotation
		if template != "" {
			place += " in " + strings.TrimSuffix(template, ".")
		}
	}

	text := "choose a class (" + cmp.Or(ListClasses(names), seeAll) + ")"
	if place != "" {
		text += ", and name it in " + place
		if isKnown := object == w.Object && w.InTitle && w.Source == ""; !isKnown { // a chart or a repository has other objects too
			text += fmt.Sprintf(" of %s %s", object.Kind, object.Name)
		}
	}
	if object == w.Object {
		text += w.Source
	}
	return fix.Fix{Kind: fix.ChooseClass, Actor: naming.Actor, Text: text, Object: object, Field: naming.Field, LeavesClass: naming.LeavesClass}
}

// ReplaceClass is like ChooseClass for a workload that needs a class which its namespace may not use. It lists no
// classes: an admin may only have forgotten the grant, and nothing shows on which other nodes the program can run.
func (w Workload) ReplaceClass(naming fix.Fix) fix.Fix {
	text := classref.IfAnotherSuits
	if naming.Object == w.Object {
		text += w.Source
	} else if naming.Object.Name != "" {
		text += fmt.Sprintf(" on %s %s", naming.Object.Kind, naming.Object.Name)
	}
	return fix.Fix{Kind: fix.ChooseClass, Actor: naming.Actor, Text: text, Object: naming.Object, Field: naming.Field, LeavesClass: naming.LeavesClass}
}
