package checks

import (
	"cmp"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file checks that the mode of a namespace enforces its settings. A namespace is governed if it has a mode, and
// restricted if it may use only some classes. Only the enforce label with the value deny makes that a security boundary.

func checkTenantExists(_ *Input, n *Namespace) []Finding {
	if !n.lacksTenant() {
		return nil
	}
	return []Finding{n.finding(Problem, ReasonTenantMissing, "may use no class, because its Tenant or an ancestor does not exist",
		correct("create the Tenant again, or delete the namespace"))}
}

// checkGoverned reports a namespace whose settings need the enforce label.
func checkGoverned(in *Input, n *Namespace) []Finding {
	if n.TenantsUnread || n.lacksTenant() {
		return nil
	}

	const anyMode = "deny, warn or audit"
	switch {
	case n.Rules.Restricted && !n.IsGoverned():
		return []Finding{n.finding(Problem, ReasonNotEnforced,
			n.describeRestriction(in)+", but it is not governed, so its Pods can leave these classes", n.governFix(anyMode))}
	case n.HasRules() && !n.IsGoverned():
		return []Finding{n.finding(Warning, ReasonNotEnforced,
			"has a default class or injection, but it is not governed, so they have no effect", n.governFix(anyMode))}
	case n.Rules.Restricted && n.Declared.Unlabelled: // its mode comes only from the chart value platformNamespaces.all
		return []Finding{n.finding(Warning, ReasonNotEnforced,
			n.describeRestriction(in)+", but only the label "+policy.EnforceLabel+"=deny makes that a security boundary", n.governFix("deny"))}
	}
	return nil
}

// checkDenies reports a restricted namespace whose label selects a milder mode than deny.
func checkDenies(in *Input, n *Namespace) []Finding {
	hasMildLabel := n.IsGoverned() && !n.Declared.Unlabelled && n.Declared.Mode != policy.Deny
	if !n.Rules.Restricted || !hasMildLabel || n.TenantsUnread || n.lacksTenant() {
		return nil
	}
	return []Finding{n.finding(Warning, ReasonNotEnforced,
		n.describeRestriction(in)+", but "+string(n.Declared.Mode)+" mode admits Pods outside these classes", n.governFix("deny"))}
}

func checkMode(_ *Input, n *Namespace) []Finding {
	if !n.Declared.Unknown {
		return nil
	}
	return []Finding{n.finding(Warning, ReasonUnknownMode, "has an invalid mode, which counts as deny",
		correct("set its label "+policy.EnforceLabel+" to audit, warn or deny"))}
}

func (n *Namespace) lacksTenant() bool { return n.Rules.Missing && n.IsGoverned() && !n.TenantsUnread }

func (n *Namespace) describeRestriction(in *Input) string {
	allowed := cmp.Or(strings.Join(n.Rules.Allowed, ","), "none")
	if in.Caller == Server { // a long list would push the problem out of the warning
		allowed = message.Quoted(allowed)
	}
	return "is restricted (allowed: " + allowed + ")"
}

// governFix returns the fix for a namespace that needs the enforce label with one of the modes.
func (n *Namespace) governFix(modes string) fix.Fix {
	switch {
	case n.IsExcluded:
		return correct("remove its settings, or take it out of the chart value excludedNamespaces or providerNamespaces")
	case strings.HasPrefix(n.Name, "kube-"): // deny mode could stop the cluster's own Pods
		return correct("remove its settings, because it is a system namespace")
	}
	return fix.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "label it " + policy.EnforceLabel + "=" + modes}
}
