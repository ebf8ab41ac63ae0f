package checks

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// This file checks that a class which is marked as the default of the cluster works as one.

func checkDefaultValue(_ *Input, c *Class) []Finding {
	value, isAnnotated := c.Object.Annotations[policy.IsDefaultClassAnnotation]
	if !isAnnotated || value == "true" || value == "false" {
		return nil
	}
	problem := fmt.Sprintf(`annotation %s has no effect unless its value is "true"`, policy.IsDefaultClassAnnotation)
	return []Finding{c.finding(Warning, ReasonDefaultIgnored, problem).asClause()}
}

func checkDefaultUnreserved(_ *Input, c *Class) []Finding {
	if !c.isMarkedDefault() || c.Object.Spec.Exclusive == nil {
		return nil
	}
	return []Finding{c.finding(Note, ReasonDefaultReserved, "reserves its nodes, so it is the default only in the namespaces that may use them")}
}

// checkOnlyDefault reports each default that loses to a newer one. The server also tells the author of the newest.
func checkOnlyDefault(in *Input, c *Class) []Finding {
	policies, ok := c.readDefaults(in)
	if !ok {
		return nil
	}

	defaults := policies.DefaultClasses() // newest first
	if len(defaults) < 2 || in.Caller != Server && !slices.Contains(defaults[1:], c.Object.Name) {
		return nil
	}
	return []Finding{c.finding(Warning, ReasonSeveralDefaults,
		fmt.Sprintf("is one of %d classes that are marked as the default, and only the newest, %s, applies", len(defaults), defaults[0]),
		correct("remove the annotation "+policy.IsDefaultClassAnnotation+" from "+in.joinNames(defaults[1:])))}
}

// checkDefaultPlatform reports the nodes of another operating system or architecture that have no taint.
func checkDefaultPlatform(in *Input, c *Class) []Finding {
	policies, ok := c.readDefaults(in)
	if !ok || in.Caller != Server && !c.isNewestDefault(policies) { // the author of a default means it to apply
		return nil
	}

	platforms := taints.OtherPlatforms(c.Compiled, in.Nodes)
	if len(platforms) == 0 {
		return nil
	}
	return []Finding{c.finding(Warning, ReasonOtherPlatformUntainted,
		"is the default, but Pods that only prefer it can run on nodes with "+in.joinNames(platforms),
		correct(taints.AdviceForOtherPlatforms(platforms, policies, in.Nodes)))}
}

// checkDefaultInjected reports the namespaces in which nothing adds the default to Pods.
func checkDefaultInjected(in *Input, c *Class) []Finding {
	policies, ok := c.readDefaults(in)
	if !ok || !c.isNewestDefault(policies) {
		return nil
	}

	var uninjected []string
	for name, declared := range policies.Governed() {
		if !declared.Inject && policies.NamespacePolicy(name).DefaultByCluster && in.Covers(name) {
			uninjected = append(uninjected, name)
		}
	}
	if len(uninjected) == 0 {
		return nil
	}

	names := in.joinNames(uninjected)
	if in.HideNames {
		names = message.Count(len(uninjected), "affinityctl status")
	}
	f := c.finding(Warning, ReasonDefaultNotInjected, "is the default, but Pods do not get it where injection is off: "+names)
	if in.Caller != Server { // the fix is too long for a warning
		f.Fixes = append(f.Fixes, correct("turn on injection with the chart value platformNamespaces.inject or the label "+policy.InjectLabel+
			", or opt out with an empty annotation "+policy.DefaultClassAnnotation))
	}
	return []Finding{f}
}

func (c *Class) isMarkedDefault() bool {
	return c.Object.Annotations[policy.IsDefaultClassAnnotation] == "true"
}

func (c *Class) isNewestDefault(policies *policy.Snapshot) bool {
	return slices.Index(policies.DefaultClasses(), c.Object.Name) == 0
}

// readDefaults returns the policy if the class is marked as the default, and the policy could be read.
func (c *Class) readDefaults(in *Input) (*policy.Snapshot, bool) {
	if !c.isMarkedDefault() {
		return nil, false
	}
	return in.Policy()
}
