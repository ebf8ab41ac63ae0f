package checks

import (
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file checks that the Pods of a class can run.

func checkValid(_ *Input, c *Class) []Finding {
	if c.Err == nil {
		return nil
	}
	return []Finding{c.finding(Problem, ReasonClassInvalid, "is invalid: "+c.Err.Error(), correct("create it again with a valid spec"))}
}

func checkHasNodes(in *Input, c *Class) []Finding {
	if !c.isStranded(in) || c.Nodes.Matching > 0 {
		return nil
	}
	return []Finding{c.finding(c.severityWithoutNodes(), ReasonNoNodes, "has no nodes, so its Pods stay Pending",
		correct("set scalesFromZero if cluster-autoscaler adds its nodes, or else check its selector: "+c.Compiled.String()))}
}

func checkHasReadyNode(in *Input, c *Class) []Finding {
	if !c.isStranded(in) || c.Nodes.Matching == 0 {
		return nil
	}
	return []Finding{c.finding(c.severityWithoutNodes(), ReasonNoReadyNodes, "has no node that is ready and not cordoned",
		correct("repair or uncordon one; list them with affinityctl nodes --class "+fix.Argument(c.Object.Name, "CLASS")))}
}

// isStranded reports whether a class has no ready node, and expects none. For impact it must also be in use, because
// impact decides for itself whether a change retires a pool or breaks it.
func (c *Class) isStranded(in *Input) bool {
	return c.IsCounted && c.Nodes.Ready == 0 && !c.ExpectsNode && (c.IsUsed || in.Caller != Impact)
}

// severityWithoutNodes is only a warning for an unused class, because its node pool may be scaled to zero.
func (c *Class) severityWithoutNodes() Severity {
	if c.IsUsed {
		return Problem
	}
	return Warning
}

// checkTolerations reports a class whose own Pods cannot be scheduled on its nodes, or on those that it prefers.
func checkTolerations(in *Input, c *Class) []Finding {
	missing := taints.FindMissingToleration(c.Compiled, in.StartedNodes)
	if missing == nil {
		return nil
	}
	return []Finding{c.finding(Warning, ReasonNodesNotTolerated, missing.Problem, correct(missing.Fix))}
}
