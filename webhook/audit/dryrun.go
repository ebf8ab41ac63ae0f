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
)

var errBusy = errors.New("another impact preview is in progress; try again")

// Foretell says whose verdict would change if an object in JSON were stored, or gone: a line that
// counts, then one for each release and what becomes of it, the worse first. It judges releases and
// the Pods that run. The lines name objects of any namespace.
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
	case !r.foretelling.CompareAndSwap(false, true):
		return nil, errBusy
	}
	defer r.foretelling.Store(false)
	report, err := r.impact(ctx, Change{kind, object, gone})
	if err != nil {
		return nil, err
	}
	return report.lines(), nil
}

func (r *Replica) impact(ctx context.Context, change Change) (*ImpactReport, error) {
	known := r.State.Fork()
	decision := r.decision(known)
	impact := NewImpact(known, decision.Kinds)
	labelled := ""
	if change.Kind == state.Namespace {
		labelled = change.Object.GetName()
		impact.NoteTaken(labelled)
	}
	held, of := 0, map[string]int{}
	add := func(pod Pod) error {
		if _, governed := decision.Mode(pod.Namespace); !governed && pod.Namespace != labelled {
			return nil
		}
		before, more := of[pod.Namespace], weight(&pod.Pod)
		if of[pod.Namespace] += more; before+more > mostHeld/2 { // the others are still to be told of
			if before <= mostHeld/2 {
				impact.Note(fmt.Sprintf("namespace %s was only partly evaluated: %v", pod.Namespace, errTooMuch))
			}
			return nil
		}
		if held += more; held > mostHeld {
			return errTooMuch
		}
		return impact.addPod(pod)
	}
	for _, namespace := range change.reach(known.Policy()) {
		if err := Pods(ctx, r.Config, namespace, add); err != nil {
			return nil, err
		}
	}
	return impact.Foretell(ctx, decision, change)
}

// reach are the namespaces in which a verdict may change; "" stands for all.
func (c *Change) reach(known *policy.Snapshot) []string {
	name := c.Object.GetName()
	if c.Kind == state.Namespace && len(ExemptionsOf(known, name)) == 0 {
		return []string{name}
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

// NoteTaken notes the releases of a namespace that is not governed whose class may stand in what
// they take values from: nobody has looked there yet.
func (i *Impact) NoteTaken(namespace string) {
	if known, _ := i.state.Policy().Namespace(namespace); known.Mode != "" {
		return
	}
	for _, release := range i.state.Releases().Releases([]string{namespace}) {
		if len(release.Release.TakesFrom) > 0 && policy.OfRelease(release).Class == "" {
			i.Note(fmt.Sprintf("%s may name a class through valuesFrom, which was not read", release))
		}
	}
}

func (r *ImpactReport) lines() []string {
	s := r.Summary
	lines := []string{fmt.Sprintf("of %d releases and running Pods, %d get worse, %d change otherwise, %d could not be evaluated; workloads without Pods were not checked",
		s.Judged, s.Worse, s.Other, s.Unknown+len(r.Notes))}
	for _, worse := range []bool{true, false} {
		var said []string
		names := map[string][]string{}
		for i := range r.Changes {
			if c := &r.Changes[i]; c.worse() == worse {
				text := cmp.Or(c.Release, "no release, namespace "+c.Object.Namespace) + ": " + c.headline()
				if names[text] = append(names[text], c.Object.Kind+" "+c.Object.Name); len(names[text]) == 1 {
					said = append(said, text)
				}
			}
		}
		for _, text := range said {
			lines = append(lines, text+": "+bounded.JoinTruncated(names[text], 3, len(names[text])))
		}
	}
	return append(lines, r.Notes...)
}
