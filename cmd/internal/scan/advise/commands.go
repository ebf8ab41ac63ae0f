package advise

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// This file builds the fixes whose commands are safe to print without simulating them first. Such a command only
// inspects the cluster (previewFix), is a dry run (exemptionFix), or checks its own change before it makes it
// (governFix). The commands that edit a cluster directly are in offer.go.

// target is the workload that a fix changes.
type target struct {
	*admit.Workload
	unsaved bool // it comes from a file, so no command can fix it
}

// targetOf returns the workload of a Pod or template. One that has no Workload stands for itself.
func targetOf(c *inventory.Cluster, it *admit.Item) target {
	if it.Workload == nil {
		return target{Workload: &admit.Workload{Object: it.Object}}
	}
	return target{it.Workload, c.IsUnsaved(it.Workload.Object)}
}

func fixObject(o inventory.Object) fix.Object {
	return fix.Object{Group: inventory.KeyOf(o).Group, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}

func (w target) isPod() bool { return w.Object.Kind == state.Pod.Kind }

// editable describes where the workload's Pods can be edited.
func (w target) editable() fixbuilder.Workload {
	found := fixbuilder.Workload{Object: fixObject(w.Object), Unsaved: w.unsaved, InTitle: true}
	if t := w.Template(); t != nil {
		found.Template = t.Path()
	}
	if !w.isPod() {
		found.Source = fixbuilder.SourceOf(w.Owner, w.Release)
	}
	return found
}

// needsDecision reports whether a kind of fix gives up something that the admin or the workload's author
// asked for.
func needsDecision(kind fix.Kind) bool {
	return kind == fix.RemoveConstraint || kind == fix.RelaxSpread || kind == fix.ChooseClass
}

// previewFix returns the fix that shows what rejects each node for a Pod or template.
func previewFix(c *inventory.Cluster, it *admit.Item) fix.Fix {
	const text = "see what rejects each node"
	f := fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: text}
	if targetOf(c, it).unsaved {
		f.Text = text + " with affinityctl preview -f FILE --explain"
		return f
	}

	unread := c.State.Unread(metav1.NamespaceAll, state.Node, state.Pod, state.PriorityClass, state.PersistentVolume)
	if unread != nil && apierrors.IsForbidden(unread) { // the user may not read what a preview needs
		f.Actor = fix.Admin
	}

	object := fixObject(it.Object)
	resource := strings.ToLower(object.Kind)
	if strings.Contains(object.Group, ".") { // built-in workloads, in groups such as apps and batch, need no group
		resource += "." + object.Group
	}
	return fixbuilder.WithAffinityctl(f, "preview -n %s %s/%s --explain", object.Namespace, resource, object.Name)
}

// changingLabels differ between the revisions of a workload, so an exemption must not select by them.
var changingLabels = []string{
	"helm.sh/chart", "chart", "app.kubernetes.io/version", appsv1.DefaultDeploymentUniqueLabelKey, batchv1.ControllerUidLabel, "controller-uid",
}

// exemptionFix returns the fix that exempts the Pods of this Pod's workload. A built-in controller creates
// the Pods of all workloads of its kind, so there is a command only if labels can select these.
func exemptionFix(c *inventory.Cluster, it *admit.Item) fix.Fix {
	workload := it.Workload.Object
	f := fix.Fix{Kind: fix.Exempt, Actor: fix.Admin}
	f.Text = fmt.Sprintf("exempt %s %s with an AffinityExemption for the user who creates its Pods, with namespaces: [%s] and a podSelector",
		workload.Kind, workload.Name, workload.Namespace)

	exemption := exemptionOf(it, "it ran before its namespace was governed")
	if exemption == nil {
		return f
	}

	f.Text = fmt.Sprintf("exempt %s %s, and with it every Pod of a %s in namespace %s that is labelled %s",
		workload.Kind, workload.Name, exemption.Spec.OwnerKind.Kind, workload.Namespace, labels.FormatLabels(stableLabels(it.Workload.Template())))
	if reachesReservedNodes(c, it) { // offer no command, because other namespaces rely on those nodes
		f.Manifest = manifestOf(exemption)
		return f.WithRisk("this may let Pods use reserved nodes")
	}
	return fixbuilder.WithDryRunOfCreation(f, manifestOf(exemption))
}

// exemptionOf returns the narrowest exemption for the Pods of a workload, or nil if no labels can select them.
func exemptionOf(it *admit.Item, reason string) *v1alpha1.AffinityExemption {
	workload, template := it.Workload.Object, it.Workload.Template()
	controller := podrequest.ControllerKind(it.Review.Evaluated)
	if template == nil || controller == nil {
		return nil
	}

	selector := map[string]v1alpha1.LabelValue{}
	for key, value := range stableLabels(template) {
		selector[key] = v1alpha1.LabelValue(value)
	}
	if len(selector) == 0 {
		return nil
	}

	return &v1alpha1.AffinityExemption{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: state.AffinityExemption.Kind},
		ObjectMeta: metav1.ObjectMeta{Name: strings.ToLower(workload.Namespace + "." + workload.Kind + "." + workload.Name)},
		Spec: v1alpha1.AffinityExemptionSpec{
			Usernames:   policy.Creators(*controller),
			Namespaces:  []string{workload.Namespace},
			PodSelector: &v1alpha1.PodSelector{MatchLabels: selector},
			OwnerKind:   &v1alpha1.OwnerKind{Group: controller.Group, Kind: controller.Kind},
			Reason:      reason,
		},
	}
}

// stableLabels returns the labels of a template, without those that change with a revision or that the webhook manages.
func stableLabels(template *admit.Item) map[string]string {
	stable := maps.Clone(template.PodLabels())
	for _, key := range slices.Concat(changingLabels, decoded.ClassLabels(), decoded.ApplicationLabels()) {
		delete(stable, key)
	}
	return stable
}

func manifestOf(exemption *v1alpha1.AffinityExemption) string {
	text, _ := json.Marshal(exemption) // plain data cannot fail to encode
	return string(text)
}

// withDaemonExemption gives a fix that advises an exemption the manifest for the DaemonSet of a Pod or template. It leaves the
// fix of any other workload as it is.
func withDaemonExemption(it *admit.Item, f fix.Fix) fix.Fix {
	if it.Workload == nil || it.Workload.Kind != inventory.DaemonSet {
		return f
	}
	if exemption := exemptionOf(it, "it must run on every node"); exemption != nil {
		f.Manifest = manifestOf(exemption)
		return f.WithRisk("anyone in the namespace can use these labels")
	}
	return f
}

// reachesReservedNodes reports whether a Pod could run on nodes that are reserved for other namespaces.
// The Pod's workload must have a template.
func reachesReservedNodes(c *inventory.Cluster, it *admit.Item) bool {
	if it.Reason == review.ClassReserved {
		return true
	}

	policies := c.State.Policy()
	templateConstraints := it.Workload.Template().Request.Pod.Spec.Constraints
	reached := templateConstraints.ReachedClasses(policies.Exclusive(), it.PlacementSpec().Tolerations)
	return slices.ContainsFunc(reached, func(class *affinityclass.Class) bool {
		mayUseClass := policies.NamespacePolicy(it.Object.Namespace).Grants(class.Name())
		return !mayUseClass
	})
}

// governFix returns the fix that has the policy enforced in a namespace. The command stops before a step
// that would deny or strand a Pod.
func governFix(namespace string, inject bool) fix.Fix {
	f := fix.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "adopt the namespace", Object: fix.Object{Kind: state.Namespace.Kind, Name: namespace}}
	if inject {
		f.Text = "adopt the namespace with injection"
		return fixbuilder.WithAffinityctl(f, "adopt %s --apply --inject", namespace)
	}
	return fixbuilder.WithAffinityctl(f, "adopt %s --apply", namespace)
}
