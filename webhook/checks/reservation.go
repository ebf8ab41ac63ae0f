package checks

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file checks that an exclusive class keeps its nodes for the namespaces that have a grant.

// checkNodesTainted reports the reserved nodes that lack a taint. The CLI adds the fix, which has a command.
func checkNodesTainted(_ *Input, c *Class) []Finding {
	if c.Nodes.Untainted == 0 {
		return nil
	}
	problem := fmt.Sprintf("reserves its nodes, but any Pod can run on %s without its taints", message.Plural(int(c.Nodes.Untainted), "node"))
	return []Finding{c.finding(Problem, ReasonNodesUntainted, problem)}
}

// checkReservationEnforced reports the namespaces from which a Pod can reach reserved nodes just by tolerating their taints.
func checkReservationEnforced(in *Input, c *Class) []Finding {
	// With reservedNodes.mode deny, the server protects those nodes from namespaces in any mode.
	if len(c.Compiled.ExclusiveTaints()) == 0 || in.Installation.ReservedNodes == policy.Deny {
		return nil
	}
	policies, ok := in.Policy()
	if !ok {
		return nil
	}

	var open []string
	for _, name := range in.Installation.Governable {
		declared, _ := policies.Namespace(name)
		hasNoPods := name == metav1.NamespacePublic || name == corev1.NamespaceNodeLease
		if !hasNoPods && declared.Mode != policy.Deny && !policies.NamespacePolicy(name).Grants(c.Object.Name) {
			open = append(open, name)
		}
	}
	if len(open) == 0 {
		return nil
	}

	return []Finding{c.finding(Warning, ReasonReservationOpen,
		fmt.Sprintf("reserves its nodes, but a Pod that tolerates its taint can use them from %s not in deny mode: %s", message.Plural(len(open), "namespace"), in.joinNames(open)),
		correct("set the chart value reservedNodes.mode to deny; affinityctl status --reserved-nodes=deny shows beforehand what that would deny"))}
}

// checkTaintsListed reports the taints that the chart value reservedNodes.taints lacks. Only the taints in that list still
// keep Pods out while the server is down.
func checkTaintsListed(in *Input, c *Class) (found []Finding) {
	installed := &in.Installation
	if !installed.DeniesDuringOutage {
		return nil
	}

	severity := Warning
	if len(installed.Taints) == 0 { // the admin has not asked for a reservation that outlasts the server
		if installed.WaitForServer {
			return nil
		}
		severity = Note
	}

	for _, taint := range c.Compiled.ExclusiveTaints() {
		// An entry without a value covers the taint whatever its value is.
		anyValue := v1alpha1.ExclusiveTaint{Key: taint.Key, Effect: taint.Effect}
		if slices.Contains(installed.Taints, taint.String()) || slices.Contains(installed.Taints, anyValue.String()) {
			continue
		}

		entry := "key: " + taint.Key
		if taint.Value != "" {
			entry += fmt.Sprintf(", value: %q", taint.Value)
		}
		found = append(found, c.finding(severity, ReasonTaintNotListed,
			fmt.Sprintf("has the taint %s, which reservedNodes.taints lacks, so its nodes are not reserved while the server is down", taint),
			correct(fmt.Sprintf("add {%s, effect: %s} to the chart value reservedNodes.taints", entry, taint.Effect))))
	}
	return found
}

// checkGranteesExist reports the listed namespaces that do not exist. The grant goes by name, so anyone who creates such
// a namespace gets the nodes. A prefix is meant for namespaces that do not exist yet.
func checkGranteesExist(in *Input, c *Class) []Finding {
	exclusive := c.Object.Spec.Exclusive
	if exclusive == nil || len(exclusive.Namespaces) == 0 {
		return nil
	}
	existing, ok := in.NamespaceNames()
	if !ok {
		return nil
	}

	isPrefixOrExists := func(entry string) bool { return strings.HasSuffix(entry, "*") || existing.Has(entry) }
	missing := slices.DeleteFunc(slices.Clone(exclusive.Namespaces), isPrefixOrExists)
	if len(missing) == 0 {
		return nil
	}
	return []Finding{c.finding(Warning, ReasonNamespaceNotFound,
		"lists namespaces that do not exist, and anyone who creates one can use its nodes: "+in.joinNames(missing),
		correct("create each namespace, or remove it from spec.exclusive.namespaces"))}
}
