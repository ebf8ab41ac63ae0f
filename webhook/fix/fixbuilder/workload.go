// Package fixbuilder builds the fixes that both a verdict and a scan offer for a workload. Their patches are
// proposals: check prints them for files, and a scan prints them only after it has tried them.
package fixbuilder

import (
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// Workload is the object that a user edits to change a Pod: its top-level owner, or the Pod itself.
type Workload struct {
	fix.Object
	// Template is the path of the Pod template. It is empty for a Pod, and if the path is not known.
	Template string
	// Source is the clause from SourceOf, such as ", through its Helm chart". It is empty if a user edits the object
	// directly.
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

// RestartsDaemonSet is the cost of any change to a DaemonSet's template or class.
const RestartsDaemonSet = "this restarts its Pods and may take it off some nodes"

// ExemptEveryNode is the last fix for a DaemonSet whose Pods are denied on some nodes.
var ExemptEveryNode = fix.Fix{Kind: fix.Exempt, Actor: fix.Admin, Text: "create an AffinityExemption for its namespace"}.If("if it must run on every node")

// RecreatePod is the step after an edit of a Pod that has no controller.
const RecreatePod = "create the Pod again"

// PostponeRestart is the advice for a DaemonSet that a restart would leave without a node.
const PostponeRestart = "do not restart it yet, because the policy would leave it no node; first correct its class or its node constraints, or ask an admin for an AffinityExemption"

func (w Workload) isPod() bool { return w.Group == "" && w.Kind == "Pod" }

func (w Workload) hasUnknownTemplate() bool { return w.Template == "" && !w.isPod() }

func (w Workload) hasImmutableTemplate() bool {
	isJob := w.Group == "batch" && w.Kind == "Job"
	isBroadcastJob := w.Group == "apps.kruise.io" && w.Kind == "BroadcastJob"
	return isJob || isBroadcastJob
}

// Path returns the path of a Pod field in the workload.
func (w Workload) Path(podField string) string {
	return strings.TrimPrefix(w.Template+"."+podField, ".")
}

// Edit completes a fix that changes the workload's Pods. It sets Object, and says where the change must be made.
// podFields has the new values by their paths in a Pod, as in fix.MergePatch. Without any, the fix gets no Patch.
func (w Workload) Edit(f fix.Fix, podFields map[string]any) fix.Fix {
	f.Object, f.Source = w.Object, w.Source
	if w.hasUnknownTemplate() { // the fix can have neither a field nor a patch
		f.Preposition, f.Source = w.describeUnknownTemplate()
		f.Field, f.ClassPlace = "", ""
	} else if len(podFields) > 0 {
		fields := map[string]any{}
		for field, value := range podFields {
			fields[w.Path(field)] = value
		}
		f.Patch = fix.MergePatch(fields)
	}

	if w.Source == "" && w.hasImmutableTemplate() && !w.Unsaved {
		f.Then = "create the " + w.Kind + " again"
	}
	return f
}

// describeUnknownTemplate says where to edit the Pods of an owner whose template has no known path. Only the kinds in
// the operator table are known to hold their own settings. Those of a Certificate, for example, are in its Issuer.
func (w Workload) describeUnknownTemplate() (preposition, source string) {
	if workload.Operators().Has(schema.GroupKind{Group: w.Group, Kind: w.Kind}) {
		return "for the Pods of", w.Source
	}
	return "in the Pod settings of", " or of an object that it refers to" + w.Source
}

// LeavePool returns the fix with which a Pod stops asking for a pool that it may not use. requests names what it asks
// with, such as "selector", and devices has those that it requests. Only its author knows whether the program can run
// on other nodes, so the fix has no patch.
func LeavePool(requests, devices []string, field string) fix.Fix {
	f := fix.Fix{Kind: fix.RemoveConstraint, Actor: fix.User, Field: field}
	var removed []string
	if len(devices) > 0 {
		f.Condition = "if it can run without " + message.Quoted(devices[0])
		removed = append(removed, "that request")
	}
	if len(requests) > 0 {
		removed = append(removed, "its "+strings.Join(requests, " and ")+" for that pool")
	}
	f.Text = "remove " + strings.Join(removed, " and ")
	return f.If("if it can run elsewhere")
}
