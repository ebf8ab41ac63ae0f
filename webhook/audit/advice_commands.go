package audit

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/validate/content"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/audit/internal/constraints"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the commands that change existing objects.

func (o Object) fixObject() fix.Object {
	return fix.Object{Group: o.key().Group, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}

// target returns the workload as the object of a fix.
func (r *WorkloadRecord) target() fixbuilder.Workload {
	w := fixbuilder.Workload{Object: r.Object.fixObject(), Unsaved: r.unsaved}
	if t := r.template(); t != nil {
		w.Template = t.Path
	}
	if r.Owner != nil {
		w.Deployer = fixbuilder.DeployerOf(r.Owner.Labels, r.Owner.Annotations)
	}
	return w
}

// needsDecision reports whether a kind of fix gives up something that the admin or the workload's author
// asked for.
func needsDecision(kind fix.Kind) bool {
	return kind == fix.RemoveConstraint || kind == fix.RelaxSpread || kind == fix.ChooseClass
}

// withCommand adds the command that applies a fix's patch, if that needs no decision and the workload can be
// changed in place.
func (r *WorkloadRecord) withCommand(f fix.Fix) fix.Fix {
	f = r.withPatchCommand(f)
	if needsDecision(f.Kind) {
		f.Command = ""
	}
	return f
}

func (r *WorkloadRecord) withPatchCommand(f fix.Fix) fix.Fix {
	if r.unsaved && f.Object == r.Object.fixObject() && f.Patch != "" {
		f.Command = ""
		return f
	}
	if f.Command != "" || f.Patch == "" || f.Object != r.Object.fixObject() || r.template() == nil || r.Object.key().GroupKind == jobKind || r.target().Deployer != "" {
		return f
	}
	f.Command = f.Object.PatchCommand(f.Patch)
	if kind := r.Object.key().GroupKind; kind == deploymentKind || kind == daemonSetKind || kind.Kind == "CronJob" {
		return f // the first two replace their Pending Pods, and an existing Job keeps its template
	}
	return r.thenReplacePending(f)
}

// thenReplacePending extends a fix that reaches only new Pods.
func (r *WorkloadRecord) thenReplacePending(f fix.Fix) fix.Fix {
	switch {
	case r.Observed.Pending == 0:
	case r.Object.Kind == state.Pod.Kind:
		f.Text += ", and create the Pod again"
	case f.Kind == fix.NameClass && f.Field == "metadata.annotations": // the server caches an owner's class for five seconds
		f.Text += ", wait until the server sees it, and delete the Pending Pods"
		f.Command = fixbuilder.Sequence(f.Command, "sleep 6", r.deleteCommand((*Standing).isUnschedulable))
	default:
		f.Text += ", and delete the Pending Pods"
		f.Command = fixbuilder.Sequence(f.Command, r.deleteCommand((*Standing).isUnschedulable))
	}
	return f
}

// maxNamesInCommand limits the length of a command. The next scan reports the remaining objects.
const maxNamesInCommand = 50

// deleteCommand returns the command that deletes the selected Pods of the workload.
func (r *WorkloadRecord) deleteCommand(selects func(*Standing) bool) string {
	var names []string
	for _, st := range r.Standings {
		if st.isPod() && selects(st) {
			if names = append(names, st.Object.Name); len(names) == maxNamesInCommand {
				break
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fix.Object{Kind: state.Pod.Kind, Namespace: r.Object.Namespace, Name: names[0]}.Kubectl("delete --ignore-not-found", names[1:]...)
}

// recreate returns the fix that replaces running Pods. It has a command only if that keeps the other
// replicas running meanwhile.
func (r *WorkloadRecord) recreate(selects func(*Standing) bool) fix.Fix {
	f := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: r.Object.fixObject(), Text: "delete its Pods one at a time"}
	switch t := r.template(); {
	case r.Object.Kind == state.Pod.Kind:
		f.Text = "delete the Pod and create it again"
	case t != nil && t.subject.templates.status.RollsOut:
		f.Text, f.Command = "restart it", f.Object.Kubectl("rollout restart")
	case r.Observed.Pods == 1:
		f.Text, f.Command = "delete the Pod", r.deleteCommand(selects)
	}
	return f
}

// previewFix returns the fix that shows what rejects each node for a Pod or template.
func (s *Standing) previewFix() fix.Fix {
	f := fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: previewText}
	if o := s.Object.fixObject(); s.Workload.unsaved {
		f.Text += " with affinityctl preview -f FILE --explain"
	} else if o.Kubectl("get") != "" { // the names are safe to paste
		resource := strings.ToLower(o.Kind)
		if strings.Contains(o.Group, ".") {
			resource += "." + o.Group
		}
		f.Command = fmt.Sprintf("affinityctl preview -n %s %s/%s --explain", o.Namespace, resource, o.Name)
	}
	return f
}

// intruderFixes returns the fixes for a workload that runs on nodes which are reserved for others, and whose
// new Pods could too. The first takes it off those nodes. fixes are those of its verdict.
func (r *WorkloadRecord) intruderFixes(fixes []fix.Fix) []fix.Fix {
	if fixes[0].Kind == fix.Exempt { // a node agent belongs on those nodes
		return fixes
	}
	first, w := r.withCommand(fixes[0]), r.target()
	needsNodes := first.Kind == fix.AllowClass || first.Kind == fix.SeparateNamespace
	switch {
	case needsNodes:
		first = fix.Fix{Kind: fix.RemoveWorkload, Actor: fix.Admin, Object: w.Object, Text: fmt.Sprintf("delete %s %s, which can run only on those nodes", w.Kind, w.Name)}
		switch {
		case slices.ContainsFunc(r.Standings, (*Standing).hasInjectedTolerations): // its namespace was allowed the class then
			first.Text = "if it may no longer use the class, " + first.Text
		case w.Deployer != "":
			first.Text += ", through its " + w.Deployer
		default:
			first.Command = w.Kubectl("delete --cascade=foreground")
		}
	case w.Kind == state.Pod.Kind:
		first.Text += ", and create the Pod again"
	}
	if !needsNodes {
		fixes = fixes[1:]
	}
	return append([]fix.Fix{first}, fixes...)
}

func (s *Standing) hasInjectedTolerations() bool {
	record := affinityclass.RecordedInjection(s.subject.request.Pod.Metadata.Annotations)
	return record != nil && len(record.Tolerations) > 0
}

// changingLabels differ between the revisions of a workload, so an exemption must not select by them.
var changingLabels = []string{
	"helm.sh/chart", "chart", "app.kubernetes.io/version", appsv1.DefaultDeploymentUniqueLabelKey, batchv1.ControllerUidLabel, "controller-uid",
}

// exemption returns the fix that exempts the Pods of this Pod's workload. A built-in controller creates
// the Pods of all workloads of its kind, so there is a command only if labels can select these.
func (s *Standing) exemption() fix.Fix {
	workload, t, controller := s.Workload.Object, s.Workload.template(), podrequest.ControllerKind(s.evaluation.request)
	f := fix.Fix{Kind: fix.Exempt, Actor: fix.Admin, Text: fmt.Sprintf(
		"exempt %s %s with an AffinityExemption for the user who creates its Pods, with namespaces: [%s] and a podSelector", workload.Kind, workload.Name, workload.Namespace)}
	if t == nil || controller == nil {
		return f
	}
	selector := maps.Clone(t.evaluation.request.Pod.Metadata.Labels)
	for _, key := range slices.Concat(changingLabels, review.ClassLabels(), review.ApplicationLabels()) {
		delete(selector, key)
	}
	if len(selector) == 0 {
		return f
	}
	name := strings.ToLower(workload.Namespace + "." + workload.Kind + "." + workload.Name)
	object, _ := json.Marshal(map[string]any{ // plain data
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": state.AffinityExemption.Kind, "metadata": map[string]string{"name": name},
		"spec": map[string]any{
			"usernames": review.Creators(*controller), "namespaces": []string{workload.Namespace}, "podSelector": map[string]any{"matchLabels": selector},
			"ownerKind": v1alpha1.OwnerKind{Group: controller.Group, Kind: controller.Kind}, "reason": "it ran before its namespace was governed",
		},
	}, json.Deterministic(true))
	f.Text = fmt.Sprintf("exempt %s %s, and with it every Pod of a %s in namespace %s that is labelled %s",
		workload.Kind, workload.Name, controller.Kind, workload.Namespace, labels.FormatLabels(selector))
	f.Command = fix.CreateCommand(string(object))
	return f
}

// governFix returns the fix that has the policy enforced in a namespace. The command stops before a step
// that would deny or strand a Pod.
func governFix(namespace string, inject bool) fix.Fix {
	f := fix.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "adopt the namespace", Object: fix.Object{Kind: state.Namespace.Kind, Name: namespace}}
	if len(content.IsDNS1123Label(namespace)) == 0 {
		f.Command = "affinityctl adopt " + namespace + " --apply"
		if inject {
			f.Text, f.Command = f.Text+" with injection", f.Command+" --inject"
		}
	}
	return f
}

// TaintFix returns the fix that reserves the nodes of an exclusive class. It has no command if none of
// the given nodes lacks a taint.
func TaintFix(class *affinityclass.Class, nodes []*corev1.Node) review.Fix {
	var names, taints []string
	for _, taint := range class.ExclusiveTaints() {
		taints = append(taints, taint.String())
	}
	for _, node := range nodes {
		lacks := func(taint string) bool { return !constraints.HasTaint(node, taint) }
		if class.Has(node) && slices.ContainsFunc(taints, lacks) && len(names) < maxNamesInCommand {
			names = append(names, node.Name)
		}
	}
	f := fix.Fix{Kind: fix.TaintNodes, Actor: fix.Admin, Text: fmt.Sprintf("taint the nodes of class %q", class.Name())}
	if len(names) > 0 {
		f.Command = fix.Object{Kind: state.Node.Kind, Name: names[0]}.Kubectl("taint --overwrite", slices.Concat(names[1:], taints)...)
	}
	return f
}
