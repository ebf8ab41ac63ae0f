package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// This file predicts, inside the admission server, which verdicts a policy change would alter.

var errBusy = errors.New("another impact preview is in progress; try again")

// Foretell predicts which verdicts would change if the object, given in JSON, were stored, or
// deleted if gone is true. It evaluates releases and running Pods. Only one prediction runs at a
// time; a concurrent call fails.
//
// The first line of the result is a summary. The following lines each describe one outcome for one
// release, regressions first. They may name objects in any namespace.
func (r *Replica) Foretell(ctx context.Context, kind schema.GroupKind, text []byte, gone bool) ([]string, error) {
	row := state.Lookup(kind)
	if row == nil {
		return nil, fmt.Errorf("changing a %s does not affect the verdicts of other objects", kind)
	}
	object, _, err := row.Decode(text, "")
	switch {
	case err != nil:
		return nil, err
	case !r.Synced():
		return nil, errUnsynced
	case !r.previewRunning.CompareAndSwap(false, true):
		return nil, errBusy
	}
	defer r.previewRunning.Store(false)
	report, err := r.predictImpact(ctx, Change{kind, object, gone})
	if err != nil {
		return nil, err
	}
	return report.lines(), nil
}

// predictImpact lists the Pods that the change may affect and evaluates them against a fork of the
// State.
func (r *Replica) predictImpact(ctx context.Context, change Change) (*ImpactReport, error) {
	known := r.State.Fork()
	evaluator := r.newEvaluator(known)
	impact := NewScanner(known, evaluator.Kinds)
	labelled := ""
	if change.Kind == state.Namespace {
		labelled = change.Object.GetName()
		impact.NoteTaken(labelled)
	}
	totalBytes, bytesByNamespace := 0, map[string]int{}
	add := func(pod Pod) error {
		if _, governed := evaluator.Mode(pod.Namespace); !governed && pod.Namespace != labelled && !evaluator.core.ReservesNodes(pod.Namespace) {
			return nil
		}
		const maxNamespaceBytes = maxPodBytes / 2 // leave memory for the other namespaces
		size := inventory.EstimateSize(&pod.Pod, &pod.read.PodDetails)
		wasWithinLimit := bytesByNamespace[pod.Namespace] <= maxNamespaceBytes
		bytesByNamespace[pod.Namespace] += size
		if bytesByNamespace[pod.Namespace] > maxNamespaceBytes {
			if wasWithinLimit {
				impact.Note(fmt.Sprintf("namespace %s was only partly evaluated: %v", pod.Namespace, inventory.ErrMemoryLimit))
			}
			return nil
		}
		totalBytes += size
		if totalBytes > maxPodBytes {
			return inventory.ErrMemoryLimit
		}
		return impact.addPod(pod)
	}
	for _, namespace := range change.affectedNamespaces(known.Policy()) {
		if err := Pods(ctx, r.Config, namespace, add); err != nil {
			return nil, err
		}
	}
	return impact.Foretell(ctx, evaluator, change)
}

// affectedNamespaces returns the namespaces in which a verdict may change. "" means all of them.
func (c *Change) affectedNamespaces(known *policy.Snapshot) []string {
	name := c.Object.GetName()
	if c.Kind == state.Namespace && len(ExemptionsOf(known, name)) == 0 {
		return append(known.Below(name), name)
	}
	governs, ok := (&policy.Tenant{Namespace: c.Object.GetNamespace(), Name: name}).Governs()
	if c.Kind != state.Tenant || !ok || governs == tenantv1.Root {
		return []string{""}
	}
	var below []string
	for namespace := range known.Governed() {
		if slices.Contains(tenantv1.Path(namespace), governs) {
			below = append(below, namespace)
		}
	}
	return below
}

// lines formats the report as admission warnings.
func (r *ImpactReport) lines() []string {
	s := r.Summary
	lines := []string{fmt.Sprintf("of %d releases and running Pods, %d get worse, %d change in other ways, %d could not be evaluated; workloads without Pods and free capacity were not checked",
		s.Judged, s.Worse, s.Other, s.Unknown+len(r.Notes))}
	for _, worse := range []bool{true, false} {
		var headlines []string
		names := map[string][]string{}
		for i := range r.Changes {
			if c := &r.Changes[i]; c.compared().IsWorse() == worse {
				text := cmp.Or(c.Release, "namespace "+c.Object.Namespace) + ": " + c.Headline()
				if names[text] = append(names[text], c.Object.Kind+" "+c.Object.Name); len(names[text]) == 1 {
					headlines = append(headlines, text)
				}
			}
		}
		for _, text := range headlines {
			lines = append(lines, text+": "+bounded.JoinTruncated(names[text], 3, len(names[text])))
		}
	}
	return append(lines, r.Notes...)
}
