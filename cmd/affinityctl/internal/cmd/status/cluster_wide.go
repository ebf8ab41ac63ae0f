package status

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/policycheck"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file checks the settings that apply to the whole cluster: reserved nodes and the default class.
// An exclusive class reserves its nodes with taints, for the namespaces that have a grant.
// checkClasses calls the checks here, and each adds its findings to c.

// addClassFinding adds a finding about a class, with a fix for an admin.
func (c *Check) addClassFinding(severity diagnose.Severity, class, reason, problem, advice string) {
	c.addPolicyFindings(policycheck.ClassFinding(class, severity, reason, problem, fix.Fix{Kind: fix.Correct, Actor: fix.Admin, Text: advice}))
}

// checkReservation reports the namespaces from which a Pod can reach the nodes of an exclusive class just by
// tolerating its taints. It skips the namespaces that no label can govern, the server's own, and those in which
// Kubernetes runs no Pods.
func (r *Report) checkReservation(c *Check, st *state.State, evaluator *evaluate.Evaluator, class *affinityclass.Class) {
	// With reservedNodes.mode deny, the server protects those nodes from namespaces in any mode.
	if st.Options().Scope.ReservedNodes == policy.Deny {
		return
	}

	var open []string
	for _, namespace := range state.Objects[*corev1.Namespace](st, state.Namespace) {
		name := namespace.Name
		isSelected := r.coversAllNamespaces() || r.Namespace == name
		isServerNamespace := r.Server != nil && name == r.Server.Namespace
		hasNoPods := name == metav1.NamespacePublic || name == corev1.NamespaceNodeLease
		if !isSelected || isServerNamespace || hasNoPods {
			continue
		}

		// In deny mode the server keeps Pods off the reserved nodes, and a namespace with a grant may use them.
		namespacePolicy, _ := st.Policy().Namespace(name)
		if namespacePolicy.Mode == policy.Deny || st.Policy().NamespacePolicy(name).Grants(class.Name()) {
			continue
		}

		isExcluded := evaluator.IsExcluded(name) // no label can make it governed
		if !isExcluded {
			open = append(open, name)
		}
	}

	if len(open) > 0 {
		c.addClassFinding(diagnose.Warning, class.Name(), "ReservationOpen",
			fmt.Sprintf("reserves its nodes, but a Pod that tolerates its taint can use them from %s not in deny mode: %s", output.Plural(len(open), "namespace"), output.JoinShort(open)),
			"set the chart value reservedNodes.mode to deny; affinityctl status --reserved-nodes=deny shows beforehand what that would deny")
	}
}

// checkGrants reports the namespaces that an exclusive class lists and that do not exist. It needs all Namespaces.
func (r *Report) checkGrants(c *Check, st *state.State) {
	if !r.coversAllNamespaces() || st.Unread("", state.Namespace) != nil {
		return
	}

	isPrefixOrExists := func(entry string) bool {
		_, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: entry})
		return found || strings.HasSuffix(entry, "*")
	}
	for i := range r.Classes {
		class := &r.Classes[i]
		if class.Exclusive == nil {
			continue
		}
		missing := slices.DeleteFunc(slices.Clone(class.Exclusive.Namespaces), isPrefixOrExists)
		if len(missing) > 0 {
			c.addClassFinding(diagnose.Warning, class.Name, "NamespaceNotFound",
				"lists namespaces that do not exist, and anyone who creates one can use its nodes: "+output.JoinShort(missing),
				"create each namespace, or remove it from spec.exclusive.namespaces")
		}
	}
}

// checkListedTaints reports the taints of an exclusive class that the chart value reservedNodes.taints lacks.
// Only the taints in that list still keep Pods out while the server is down. server may be nil.
func checkListedTaints(c *Check, server *settings.Settings, class *affinityclass.Class) {
	if server == nil || server.ReservedNodes.Mode != policy.Deny {
		return
	}

	severity := diagnose.Warning
	if len(server.ReservedNodes.Taints) == 0 { // the admin has not asked for a reservation that outlasts the server
		if server.WaitForServer {
			return
		}
		severity = diagnose.Note
	}

	for _, taint := range class.ExclusiveTaints() {
		// An entry without a value covers the taint whatever its value is.
		anyValue := v1alpha1.ExclusiveTaint{Key: taint.Key, Effect: taint.Effect}
		if slices.Contains(server.ReservedNodes.Taints, taint.String()) || slices.Contains(server.ReservedNodes.Taints, anyValue.String()) {
			continue
		}

		entry := "key: " + taint.Key
		if taint.Value != "" {
			entry += fmt.Sprintf(", value: %q", taint.Value)
		}
		c.addClassFinding(severity, class.Name(), "TaintNotListed",
			fmt.Sprintf("has the taint %s, which reservedNodes.taints lacks, so its nodes are not reserved while the server is down", taint),
			fmt.Sprintf("add {%s, effect: %s} to the chart value reservedNodes.taints", entry, taint.Effect))
	}
}

// checkDefaultClass reports a default class that loses to a newer one, or that nothing adds to Pods.
func (r *Report) checkDefaultClass(c *Check, st *state.State) {
	defaults := st.Policy().DefaultClasses() // newest first
	if len(defaults) == 0 {
		return
	}

	for _, older := range defaults[1:] {
		c.addClassFinding(diagnose.Warning, older, "SeveralDefaults", "is marked as the default, but the newer class "+defaults[0]+" is too, and only that one applies",
			"remove the annotation "+policy.IsDefaultClassAnnotation+" from one of them")
	}

	class, _ := st.Policy().Class(defaults[0]) // only valid classes are defaults
	nodes := state.Objects[*corev1.Node](st, state.Node)
	if platforms := taints.OtherPlatforms(class, nodes); len(platforms) > 0 {
		c.addClassFinding(diagnose.Warning, defaults[0], "OtherPlatformUntainted", "is the default, but Pods that only prefer it can run on nodes with "+output.JoinShort(platforms),
			taints.AdviceForOtherPlatforms(platforms, st.Policy(), nodes))
	}

	var uninjected []string
	for _, n := range r.Namespaces {
		if st.Policy().NamespacePolicy(n.Name).DefaultByCluster && !n.Inject {
			uninjected = append(uninjected, n.Name)
		}
	}
	if len(uninjected) > 0 {
		c.addClassFinding(diagnose.Warning, defaults[0], "DefaultNotInjected", "is the default, but Pods do not get it where injection is off: "+output.JoinShort(uninjected),
			"turn on injection with the chart value platformNamespaces.inject or the label "+policy.InjectLabel+", or opt out with an empty annotation "+policy.DefaultClassAnnotation)
	}
}
