package checks

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage/typo"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
)

// This file checks that a namespace can use the classes that it names.

// changeDefault is the fix for a default class that its namespace may not use.
var changeDefault = correct("name that class in its annotation " + policy.DefaultClassAnnotation).If("if its Pods can run on the nodes of another class")

// checkDefaultAllowed reports a namespace that names a default class which is not the one in effect.
func checkDefaultAllowed(_ *Input, n *Namespace) []Finding {
	class := n.Declared.DefaultClass
	hasOtherCause := n.Rules.Missing || n.TenantsUnread
	if class == "" || n.Rules.DefaultByNamespace || hasOtherCause {
		return nil
	}

	allow := fix.Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: "decide whether to add " + class + " to its allowed classes"}
	return []Finding{n.finding(Problem, ReasonDefaultNotAllowed, "has the default class "+class+", which it may not use", changeDefault, allow).aboutClass(class)}
}

// checkClassesRemain reports the classes that are being deleted.
func checkClassesRemain(in *Input, n *Namespace) []Finding {
	policies, ok := n.readClasses(in)
	if !ok {
		return nil
	}

	var terminating []string
	for _, class := range policies.ExistingClasses(n.Classes) {
		if class.Terminating() {
			terminating = append(terminating, class.Name())
		}
	}
	if len(terminating) == 0 {
		return nil
	}
	return []Finding{n.finding(Warning, ReasonClassTerminating, "AffinityClass "+in.joinNames(terminating)+" is being deleted",
		correct("name another class, so that the deletion can finish")).asClause()}
}

// checkTenantAllows reports the classes that only the annotations allow. Those can narrow what the Tenants allow, but
// cannot add to it.
func checkTenantAllows(in *Input, n *Namespace) []Finding {
	policies, ok := n.readClasses(in)
	if !ok {
		return nil
	}

	byTenants := n.AllowedByTenants(policies)
	notAllowed := slices.DeleteFunc(slices.Clone(n.Classes), func(name string) bool {
		class, err := policies.Class(name)
		hasOwnFinding := errors.Is(err, policy.ErrClassNotFound) || err == nil && class.Terminating()
		return hasOwnFinding || byTenants.Allows(name)
	})
	if len(notAllowed) == 0 {
		return nil
	}

	advice := "add it to the Tenant's spec.allowedAffinityClasses"
	if ancestor := byTenants.RestrictedByAncestor; ancestor != "" {
		advice = classref.AllowInAncestor(ancestor)
	}
	problem := fmt.Sprintf("its Tenant does not allow AffinityClass %s, so the annotations cannot grant it", in.joinNames(notAllowed))
	return []Finding{n.finding(Warning, ReasonClassNotAllowed, problem, correct(advice)).asClause()}
}

// checkDefaultGranted reports a default class that is reserved for other namespaces.
func checkDefaultGranted(in *Input, n *Namespace) []Finding {
	policies, ok := n.readClasses(in)
	if !ok || n.TenantsUnread {
		return nil
	}

	name := n.Rules.Default
	class, err := policies.Class(name)
	if err != nil || len(class.ExclusiveTaints()) == 0 {
		return nil
	}
	// A default that is not allowed has its own finding.
	if inEffect := policies.NamespacePolicy(n.Name); !inEffect.Allows(name) || inEffect.Grants(name) {
		return nil
	}

	grant := fix.Fix{Kind: fix.GrantClass, Actor: fix.Admin, Text: "add " + n.Name + " to spec.exclusive.namespaces of " + name}.If("if it should use the pool")
	return []Finding{n.finding(Problem, ReasonClassReserved, "has the default class "+name+", which is reserved for other namespaces", changeDefault, grant).aboutClass(name)}
}

func checkClassesExist(in *Input, n *Namespace) (found []Finding) {
	policies, ok := n.readClasses(in)
	if !ok {
		return nil
	}

	for _, name := range n.Classes {
		if _, err := policies.Class(name); !errors.Is(err, policy.ErrClassNotFound) {
			continue
		}

		advice := "create the AffinityClass"
		if nearest := typo.NearestClass(name, in.Suggestions()); nearest != "" {
			advice = "correct the name to " + nearest + ", if that class was meant"
		}
		if name == n.Rules.Default { // it goes first, because a response may have no room for the last findings
			f := n.finding(Problem, ReasonClassNotFound, "has the default class "+name+", which does not exist", correct(advice))
			found = slices.Insert(found, 0, f.aboutClass(name))
		} else {
			f := n.finding(Warning, ReasonClassNotFound, "allows class "+name+", which does not exist", correct(advice))
			found = append(found, f.aboutClass(name))
		}
	}
	return found
}

// readClasses returns a policy in which to look up n.Classes. It returns false if there are none, or they could not be read.
func (n *Namespace) readClasses(in *Input) (*policy.Snapshot, bool) {
	if len(n.Classes) == 0 {
		return nil, false
	}
	return in.Policy()
}

// AllowedByTenants returns the policy that the namespace would have without its annotations.
func (n *Namespace) AllowedByTenants(policies *policy.Snapshot) *policy.NamespacePolicy {
	withoutAnnotations := policy.Namespace{Mode: n.Declared.Mode, Tenant: n.Declared.Tenant}
	return policies.WithNamespace(n.Name, withoutAnnotations).NamespacePolicy(n.Name)
}
