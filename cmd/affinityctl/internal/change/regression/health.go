package regression

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/plainpod"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// health describes the classes and namespaces on one side of a change.
type health struct {
	plain    plainpod.Results
	problems []Finding // those that status would report
	warnings []Finding // the milder findings of package checks
	policies *policy.Snapshot
	pools    map[string]pool // by class
	nodes    map[string]*corev1.Node
	selected string // the only namespace to report on, if any

	canMount     map[inventory.Object]bool // by unmounted claim
	unreadClaims error
}

func checkHealth(ctx context.Context, in *source.Inventory, scanned *scan.Scan) *health {
	st := in.State()
	h := &health{plain: plainpod.Try(ctx, in, scanned), policies: st.Policy(), pools: readPools(st), nodes: map[string]*corev1.Node{}, selected: in.Selected()}
	for _, node := range state.Objects[*corev1.Node](st, state.Node) {
		h.nodes[node.Name] = node
	}

	// These checks find what is no loss for a plain Pod, such as an empty class that comes into use.
	checked := in.CheckPolicy(scanned, source.CheckOptions{Caller: checks.Impact, Namespace: in.Selected()})
	for _, found := range slices.Concat(checked.OfNamespaces, checked.OfClasses) {
		f := fromCheck(found)
		f.Severity = diagnose.Warning
		switch found.Severity {
		case checks.Problem:
			h.problems = append(h.problems, f)
		case checks.Warning:
			h.warnings = append(h.warnings, f)
		}
	}
	for _, w := range scanned.Workloads {
		isReported := in.Selected() == "" || in.Selected() == w.Object.Namespace
		if isReported && isPendingByPolicy(w.Conclusion) {
			h.problems = append(h.problems, newPendingFinding(w))
		}
	}

	h.canMount, h.unreadClaims = scanned.UnmountedClaims(in.Selected())

	// The scan of a change does not check releases. Flux retries a failed one after a change, but not a suspended one.
	for _, release := range in.Releases() {
		class := policy.DeliveredClass(release)
		if release.Release.Suspended && class != "" && len(policy.OfRelease(release).Previous) > 0 {
			h.problems = append(h.problems, newSuspendedFinding(release, class))
		}
	}
	return h
}

func newWarning(object inventory.Object, reason review.Reason, class string, advice advise.Advice) Finding {
	return Finding{Object: object, Reason: string(reason), Class: class, Severity: diagnose.Warning, Advice: advice}
}

func newSuspendedFinding(release *lineage.Object, class string) Finding {
	apiVersion := state.Lookup(state.HelmRelease).GroupVersion().String()
	object := inventory.Object{APIVersion: apiVersion, Kind: release.Kind, Namespace: release.Namespace, Name: release.Name}
	return newWarning(object, diagnose.ReasonClassChangeStuck, class, advise.Advice{
		Problem: conclusion.Name(object) + " is suspended, so its Pods get class " + class + " only after it is resumed",
	})
}

// isPendingByPolicy reports whether status would blame the policy for Pods that are Pending now. They are no worse off
// if they were Pending for another reason before the change, so the comparison of workloads does not report them.
func isPendingByPolicy(c scan.Conclusion) bool {
	// The scan of a change only notes a Pod that has to be replaced, because that helps only after the change.
	return c.Observed && (conclusion.Fails(c) || needsReplacement(c))
}

func needsReplacement(c scan.Conclusion) bool {
	return len(c.Fixes) > 0 && c.Fixes[0].Kind == fix.Recreate
}

func newPendingFinding(w *scan.WorkloadRecord) Finding {
	advice := advise.Advice{Problem: conclusion.Name(w.Object) + ": " + w.Conclusion.Problem}
	for _, f := range w.Conclusion.Fixes {
		f.Command = "" // it would be safe only in a cluster that already has the change
		advice.Fixes = append(advice.Fixes, f)
	}

	found := newWarning(w.Object, diagnose.ReasonPendingInClass, "", advice)
	if needsReplacement(w.Conclusion) {
		found.phrase = "would have Pending Pods to replace"
	}

	// A Pod that only has an older template is another problem than the one that made it Pending before the change.
	if w.Conclusion.Reason == corev1.PodReasonUnschedulable {
		found.Reason = corev1.PodReasonUnschedulable
	}
	return found
}

// isReported reports whether a class is valid, and the report covers it.
func (h *health) isReported(class string) bool {
	if h.selected == "" {
		return h.pools[class].class != nil
	}
	namespace := h.plain.Namespaces[h.selected]
	return namespace != nil && namespace.Naming(class).Stage > plainpod.Violates
}

// isNeeded reports whether a class is the default or the only allowed class of a governed namespace.
func (h *health) isNeeded(class string) bool {
	for name, results := range h.plain.Namespaces {
		nsPolicy := h.policies.NamespacePolicy(name)
		if results.Naming(class).Stage != plainpod.NotOffered && (nsPolicy.Default == class || len(nsPolicy.Allowed) == 1) {
			return true
		}
	}
	return false
}

func (h *health) hasNodeLabel(key string) bool {
	for _, node := range h.nodes {
		if _, has := node.Labels[key]; has {
			return true
		}
	}
	return false
}
