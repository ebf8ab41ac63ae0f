package admit

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file derives facts from the verdict on one Pod or template. The main one is its Effect. A verdict is what the
// webhook would answer if it were called, and the Effect also considers whether the API server calls it.
// A namespace for which it does is governed.

// ViolatesClass reports whether a verdict denies a Pod for its node constraints.
func ViolatesClass(kind review.Kind, reason review.Reason) bool {
	return kind == review.Denied && reason.AllowsWrongNodes()
}

// TopKey identifies the top-level owner in a verdict. It is zero if there is none.
func TopKey(v *review.Verdict) owners.Key {
	if v.Facts.Top == nil {
		return owners.Key{}
	}
	return owners.KeyOf(v.Facts.Top.Object)
}

// SourceOf describes where the verdict's classes come from, apart from those of its release. It returns ""
// if there are no others.
func SourceOf(v *review.Verdict) string {
	var sources []string
	for _, class := range v.Facts.Classes {
		if source := v.Facts.Sources[class]; source != "" {
			sources = append(sources, source)
		}
	}
	return strings.Join(sources, ", ")
}

// PredatesInjection reports whether an existing Pod lacks a class that its replacement would get by
// injection.
func PredatesInjection(c *inventory.Cluster, pod *review.Pod, v *review.Verdict) bool {
	if v.Facts.Injection == nil {
		return false
	}
	return slices.ContainsFunc(v.Facts.Classes, func(name string) bool {
		class, err := c.State.Policy().Class(name)
		return err == nil && len(class.Check(pod.Spec.Constraints)) > 0
	})
}

// OutsideChecker returns a function that reports whether a node is outside the verdict's class. For
// a Pod without a class, it reports whether the node is outside every class that the tenant allows.
func OutsideChecker(c *inventory.Cluster, namespace string, v *review.Verdict) func(node string) bool {
	// For the three Reason values below, replace the Unknown verdict with a copy that has only its facts. Otherwise
	// Verdict.Outside would report no node as outside. The copy is safe to check, because these reasons do not put
	// the Pod's classes in doubt. The classes that the tenant allows are known too, provided that the Tenants were read.
	leavesClassesKnown := v.Reason == inventory.ReasonUnread || v.Reason == review.BinaryLost || v.Reason == evaluate.CreatorUnknown
	if leavesClassesKnown && inventory.UnreadTenants(c.State, namespace) == nil {
		v = &review.Verdict{Facts: v.Facts}
	}

	isOutside := v.Outside(c.State.Policy(), namespace)
	return func(node string) bool { return isOutside(c.Node(node)) }
}

// Ungoverned returns the Effect in a namespace that is not governed or was not read. Otherwise it returns nil.
func Ungoverned(c *inventory.Cluster, namespace string) *Effect {
	// A scan that assumes a mode does not need the labels of the Namespace.
	assumesMode := c.Mode != ""
	if !assumesMode && c.Namespace(namespace) == nil {
		return &Effect{Verdict: review.Unknown, Message: "cannot determine whether its namespace is governed: Namespace " + namespace + " was not read"}
	}
	if _, governed := c.ModeOf(namespace); !governed {
		return &Effect{Verdict: review.NotGoverned}
	}
	return nil
}

// Governed returns the Effect of a verdict in a namespace for which the API server calls the webhook.
func Governed(v *review.Verdict) *Effect {
	return &Effect{Governed: true, Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Message: v.Message, Injected: v.Facts.Injection != nil}
}

// effectOf returns what a Review means in a namespace, which may not be governed.
func effectOf(c *inventory.Cluster, namespace string, r *Review) *Effect {
	v := r.Verdict
	effect := Ungoverned(c, namespace)
	isGoverned := effect == nil
	hasProblem := v.HasViolation()                                          // a denial, or a violation that was tolerated
	reachesReservedNodes := v.Facts.ReservedNodesOnly && hasProblem         // reserved nodes are protected in every namespace
	hasRestoreGate := v.Reason == review.RestoreWaits && r.Evaluated.Stored // the gate stays if its namespace is excluded
	switch {
	case v.Reason == review.NodeAgent: // the API server does not send this DaemonSet's Pod to the webhook
		effect = cmp.Or(effect, &Effect{Verdict: review.NotGoverned})
	case isGoverned || reachesReservedNodes || hasRestoreGate:
		effect = Governed(v)
	}

	if r.Evaluated.Stored {
		effect.Outdated = PredatesInjection(c, &r.Evaluated.Pod, v)
		effect.Gated = podrequest.IsGated(r.Evaluated)
	}
	return effect
}

// NewItem returns the Item of a subject whose verdict is known. It belongs to no Workload.
func NewItem(s *inventory.Subject, v *review.Verdict) *Item {
	return &Item{Subject: s, Effect: Governed(v), Review: &Review{Evaluated: s.Request, Verdict: v, NextVerdict: v}}
}
