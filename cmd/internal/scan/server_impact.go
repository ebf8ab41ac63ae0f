package scan

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file predicts, inside the admission server, which verdicts a policy change would alter.

var errBusy = errors.New("another impact preview is in progress; try again")

// PredictChange predicts which verdicts would change if the object, given in JSON, were stored, or
// deleted if gone is true. It evaluates releases and running Pods. Only one prediction runs at a
// time; a concurrent call fails.
//
// The first line of the result is a summary. The following lines each describe one outcome for one
// release, regressions first. They may name objects in any namespace.
func (r *ServerScanner) PredictChange(ctx context.Context, kind schema.GroupKind, text []byte, gone bool) ([]string, error) {
	kindInfo := state.Lookup(kind)
	if kindInfo == nil {
		return nil, fmt.Errorf("changing a %s does not affect the verdicts of other objects", kind)
	}
	object, _, err := kindInfo.Decode(text, "")
	if err != nil {
		return nil, err
	}

	if !r.Synced() {
		return nil, errUnsynced
	}
	if !r.previewRunning.CompareAndSwap(false, true) {
		return nil, errBusy
	}
	defer r.previewRunning.Store(false)

	report, err := r.predictImpact(ctx, Change{Kind: kind, Object: object, Gone: gone})
	if err != nil {
		return nil, err
	}
	return report.lines(), nil
}

// predictImpact lists the Pods that the change may affect and evaluates them against a fork of the
// State.
func (r *ServerScanner) predictImpact(ctx context.Context, change Change) (*ImpactReport, error) {
	known := r.State.Fork()
	evaluator := r.newEvaluator(known)
	scanner := NewScanner(known, evaluator.Kinds)

	// The change may make a Namespace governed, so its Pods are evaluated even if it is not governed now.
	changedNamespace := ""
	if change.Kind == state.Namespace {
		changedNamespace = change.Object.GetName()
		// Note the releases whose class cannot be known yet, because it may come from spec.valuesFrom.
		scanner.NoteValuesFrom(changedNamespace)
	}

	const maxNamespaceBytes = maxPodBytes / 2 // leave memory for the other namespaces
	bytesByNamespace := map[string]int{}
	totalBytes := 0
	add := func(pod inventory.Pod) error {
		_, governed := evaluator.ModeOf(pod.Namespace)
		isReviewed := governed || pod.Namespace == changedNamespace || evaluator.ReservesNodes(pod.Namespace)
		if !isReviewed {
			return nil
		}

		// A namespace that exceeds its limit is evaluated in part, and noted once.
		size := inventory.EstimateSize(&pod.Pod, &pod.PodDetails)
		wasWithinLimit := bytesByNamespace[pod.Namespace] <= maxNamespaceBytes
		bytesByNamespace[pod.Namespace] += size
		if bytesByNamespace[pod.Namespace] > maxNamespaceBytes {
			if wasWithinLimit {
				scanner.Note(fmt.Sprintf("namespace %s was only partly evaluated: %v", pod.Namespace, inventory.ErrMemoryLimit))
			}
			return nil
		}

		totalBytes += size
		if totalBytes > maxPodBytes {
			return inventory.ErrMemoryLimit
		}
		return scanner.inventory.AddPod(pod)
	}

	for _, namespace := range change.affectedNamespaces(known.Policy()) {
		if err := evaluator.Objects().Pods(ctx, namespace, add); err != nil {
			return nil, err
		}
	}
	return scanner.PredictChange(ctx, evaluator, change)
}

// affectedNamespaces returns the namespaces in which a verdict may change. "" means all of them.
func (c *Change) affectedNamespaces(known *policy.Snapshot) []string {
	// A Namespace affects itself and its descendants. If an exemption names one of its ServiceAccounts, it can affect
	// any namespace, because the ServiceAccounts of a governed namespace lose their exemptions.
	name := c.Object.GetName()
	if c.Kind == state.Namespace && len(evaluate.ExemptionsOf(known, name)) == 0 {
		return append(known.Below(name), name)
	}

	// Any other change, such as that of a class, can affect all namespaces, unless it is that of a Tenant.
	if c.Kind != state.Tenant {
		return []string{""}
	}

	// A Tenant below the root affects its own namespace and those below that.
	tenant := &policy.Tenant{Namespace: c.Object.GetNamespace(), Name: name}
	tenantNamespace, isValid := tenant.Governs()
	if !isValid || tenantNamespace == tenantv1.Root {
		return []string{""}
	}

	var below []string
	for namespace := range known.Governed() {
		if slices.Contains(tenantv1.Path(namespace), tenantNamespace) {
			below = append(below, namespace)
		}
	}
	return below
}

// lines formats the report as admission warnings: the summary, the regressions, the opened nodes, the other changes
// and the notes.
func (r *ImpactReport) lines() []string {
	s := r.Summary
	summary := fmt.Sprintf("of %d releases and running Pods, %d get worse, %d change in other ways, %d could not be evaluated; workloads without Pods and free capacity were not checked",
		s.Judged, s.Worse, s.Other, s.Unknown+len(r.Notes))

	var worse, others []*compare.Change
	for i := range r.Changes {
		c := &r.Changes[i]
		if c.IsWorse() {
			worse = append(worse, c)
		} else {
			others = append(others, c)
		}
	}

	var openings []string
	for _, opening := range r.Openings {
		openings = append(openings, opening.String())
	}
	return slices.Concat([]string{summary}, summarizeChanges(worse), openings, summarizeChanges(others), r.Notes)
}

// summarizeChanges returns one sentence for the objects of each release or namespace that change in the same way.
func summarizeChanges(changes []*compare.Change) []string {
	var predicates []string
	names := map[string][]string{} // of the objects, by predicate
	for _, c := range changes {
		place := "in namespace " + c.Object.Namespace
		if c.Release != "" {
			place = "of release " + c.Release
		}
		predicate := place + " " + c.Headline()
		if c.Effect != "" {
			predicate += ": " + c.Effect
		}

		if names[predicate] == nil {
			predicates = append(predicates, predicate)
		}
		names[predicate] = append(names[predicate], c.Object.Kind+" "+c.Object.Name)
	}

	const maxNamedObjects = 3
	var lines []string
	for _, predicate := range predicates {
		lines = append(lines, bounded.JoinTruncated(names[predicate], maxNamedObjects, len(names[predicate]))+" "+predicate)
	}
	return lines
}
