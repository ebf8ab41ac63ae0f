package adopt

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file finds the workloads that need an injected toleration, also if their pool is scaled to zero.
//
// The scan knows that a pool grows from the field scalesFromZero of a class. After an undo the Pod has no class, so the
// scan predicts that it stays Pending. But an autoscaler reads only the Pod. A Pod that loses an injected selector or
// spread can still get the same node, so only the loss of a toleration can harm it.

// baseline is the cluster before an undo.
type baseline struct {
	scan   *scan.Scan
	policy *policy.Snapshot
	nodes  []*corev1.Node
}

// checkTolerations edits the changes that leave a Pod Pending. It removes those that rest only on the lost
// scalesFromZero, and gives a workload that needs an injected toleration the fix to copy it.
func (o *Options) checkTolerations(report *scan.ImpactReport, before baseline) {
	type subject struct {
		object inventory.Object
		path   string
	}
	injected := map[subject][]corev1.Toleration{}
	for _, result := range before.scan.Results {
		_, verdict := result.Review()
		injected[subject{result.Object, result.Path}] = lastingTolerations(verdict.Facts.Injection)
	}

	kept := report.Changes[:0]
	for _, c := range report.Changes {
		tolerations := injected[subject{c.Object, c.Path}]
		losesToleration := len(tolerations) > 0
		becomesPending := c.Before.Pending == "" && c.After.Pending != "" && c.After.Verdict != review.Denied
		class := findGrowingClass(before.policy, &c)
		awaitedAutoscaler := class != nil && c.Before.Capacity != ""

		switch {
		case !becomesPending:
		case awaitedAutoscaler:
			isAllowedEmpty := o.AllowEmptyClass && !slices.ContainsFunc(before.nodes, class.Has)
			if !losesToleration || isAllowedEmpty {
				continue
			}
			c.Problem = fmt.Sprintf("it relies on an autoscaler to add a node of class %q, and that node may need the injected tolerations", class.Name())
			c.Fixes, c.Cause = copyTolerations(c.Workload, tolerations), nil
		case losesToleration && c.Cause != nil && (c.Cause.Kind == restart.CauseTaint || len(c.Cause.Taints) > 0):
			c.Fixes = copyTolerations(c.Workload, tolerations)
		}
		kept = append(kept, c)
	}
	report.Changes = kept
}

// findGrowingClass returns a class with scalesFromZero that an object can use before a change, or nil. An object
// without a class can use those that its namespace allows.
func findGrowingClass(policies *policy.Snapshot, c *compare.Change) *affinityclass.Class {
	names := []string{c.Before.Class}
	if c.Before.Class == "" {
		names = policies.NamespacePolicy(c.Object.Namespace).Allowed
	}
	for _, name := range names {
		if class, err := policies.Class(name); err == nil && class.ScalesFromZero() {
			return class
		}
	}
	return nil
}

// copyTolerations returns the fix that gives a workload the tolerations that are injected now.
func copyTolerations(workload inventory.Object, tolerations []corev1.Toleration) []fix.Fix {
	group := schema.FromAPIVersionAndKind(workload.APIVersion, workload.Kind).Group
	return []fix.Fix{{
		Kind:   fix.AddToleration,
		Actor:  fix.User,
		Text:   "add " + strings.Join(output.MapSlice(tolerations, formatToleration), ", ") + " to the tolerations in its manifest",
		Object: fix.Object{Group: group, Kind: workload.Kind, Namespace: workload.Namespace, Name: workload.Name},
	}}
}

// findDeliveredTolerations returns the releases from whose charts the plan takes a class that has tolerations. The scan
// sees only the templates that the charts have rendered with that class.
func (p *undoPlan) findDeliveredTolerations(in *source.Inventory) (found []conclusion.Workload) {
	unknown := scan.Conclusion{Result: diagnose.ResultUnknown, Severity: diagnose.Problem, Advice: advise.Advice{
		Problem: "its chart is not rendered, so its Pods may stay Pending without the tolerations that were delivered with its class",
		Fixes:   []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: "add the tolerations of its class to the values of the release, and then use --force"}},
	}}

	for _, release := range in.Releases() {
		isUpgraded := func(r UndoneRelease) bool { return r.Name == release.Name && r.Upgrades }
		if release.Namespace != p.namespace.Name || !slices.ContainsFunc(p.report.Releases, isUpgraded) {
			continue
		}

		class, err := in.State().Policy().Class(policy.OfRelease(release).Class)
		if err == nil && len(class.Scheduling().Tolerations) > 0 {
			object := inventory.Object{Kind: release.Kind, Namespace: release.Namespace, Name: release.Name}
			found = append(found, conclusion.Workload{Object: object, Conclusion: unknown})
		}
	}
	return found
}

// lastingTolerations returns the injected tolerations without which a taint could keep a Pod off a node for good.
// injection may be nil.
func lastingTolerations(injection *affinityclass.Injection) []corev1.Toleration {
	if injection == nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(injection.Tolerations), func(t corev1.Toleration) bool {
		return t.Effect == corev1.TaintEffectPreferNoSchedule || taints.IsTransient(t.Key)
	})
}

// formatToleration returns a toleration as YAML on one line.
func formatToleration(t corev1.Toleration) string {
	var fields []string
	if t.Key != "" {
		fields = append(fields, fmt.Sprintf("key: %q", t.Key))
	}
	if t.Operator != "" {
		fields = append(fields, "operator: "+string(t.Operator))
	}
	if t.Value != "" {
		fields = append(fields, fmt.Sprintf("value: %q", t.Value))
	}
	if t.Effect != "" {
		fields = append(fields, "effect: "+string(t.Effect))
	}
	if t.TolerationSeconds != nil {
		fields = append(fields, fmt.Sprintf("tolerationSeconds: %d", *t.TolerationSeconds))
	}
	return "{" + strings.Join(fields, ", ") + "}"
}
