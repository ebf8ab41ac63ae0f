package admit

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// An exclusive class reserves its nodes for the namespaces that have a grant. A DaemonSet of any other namespace
// needs an exclusion, which is a required node affinity that keeps its Pods off those nodes.

// Reservations describes the reserved nodes on which the Pods of a DaemonSet would be denied, even if none of them
// exists yet. The controller stops at its first denied Pod, so one such node can keep the DaemonSet off any other.
type Reservations struct {
	Classes []string // the exclusive classes that the stored template does not exclude
	// AwaitsNodes is true if there are Classes, but the DaemonSet selects none of their nodes, so no verdict shows them yet.
	AwaitsNodes bool
	// RestartExcludes is true if a restart would exclude all Classes.
	RestartExcludes bool
}

// examineReservations returns the Reservations of a DaemonSet. stored and restarted are its template before and after
// a restart.
func examineReservations(ctx context.Context, e *evaluate.Evaluator, t *inventory.Controller, stored, restarted *corev1.Pod) Reservations {
	namespace := t.Owner.Namespace
	policies := e.State.Policy()
	nsPolicy := policies.NamespacePolicy(namespace)
	reachedBy := func(pod *corev1.Pod) []*affinityclass.Class {
		reached := affinityclass.ConstraintsOf(&pod.Spec).ReachedClasses(policies.Exclusive(), pod.Spec.Tolerations)
		return slices.DeleteFunc(reached, func(class *affinityclass.Class) bool { return nsPolicy.Grants(class.Name()) })
	}
	reached := reachedBy(stored)
	isNew := t.Owner.UID == "" // the verdict on a new DaemonSet already covers future nodes
	if len(reached) == 0 || isNew {
		return Reservations{}
	}

	// The verdict accounts for the mode, the exemptions, and the Pods that the API server does not send to the webhook.
	request := new(*t.Daemon)
	v := e.Verdict(ctx, request)
	if effectOf(e.Cluster, namespace, &Review{Evaluated: request, Verdict: &v}).Verdict != review.Denied {
		return Reservations{}
	}

	found := Reservations{RestartExcludes: len(reachedBy(restarted)) == 0}
	isDeniedNow := false
	selected := constraints.DaemonNodes(ctx, stored, e.Nodes())
	for _, class := range reached {
		switch {
		case slices.ContainsFunc(selected, class.Has):
			isDeniedNow = true
		case slices.ContainsFunc(e.Nodes(), class.Has) && !hasAffinityOnLabelOf(stored, class):
			// Its own selector avoids all nodes of the pool, as that of a GPU plugin avoids a pool without GPUs. More such
			// nodes do no harm.
			continue
		}
		found.Classes = append(found.Classes, class.Name())
	}
	found.AwaitsNodes = len(found.Classes) > 0 && !isDeniedNow
	return found
}

// hasAffinityOnLabelOf reports whether the required node affinity of a Pod uses a label by which a class selects. An
// exclusion does that, and no longer covers a class whose selector has become wider.
func hasAffinityOnLabelOf(pod *corev1.Pod, class *affinityclass.Class) bool {
	keysOf := func(selector *corev1.NodeSelector) sets.Set[string] {
		keys := sets.New[string]()
		for _, term := range selector.NodeSelectorTerms {
			for _, requirement := range slices.Concat(term.MatchExpressions, term.MatchFields) {
				keys.Insert(requirement.Key)
			}
		}
		return keys
	}
	required := constraints.RequiredNodeAffinity(&pod.Spec)
	return required != nil && keysOf(required).Intersection(keysOf(class.Scheduling().NodeAffinity.Required)).Len() > 0
}
