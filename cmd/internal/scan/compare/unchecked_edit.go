package compare

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
)

// describeUncheckedEdit describes an edit of the selector or the tolerations of a class, if the class has no node or
// NodePool that could confirm the new values. Otherwise it returns "".
func (c *Change) describeUncheckedEdit() string {
	was, is := c.Before.details(), c.After.details()
	keepsSingleClass := c.Before.Class == c.After.Class && was.classNodes.state != noSingleClass
	restsOnScalesFromZero := is.reach == diagnose.DeclaredNodes
	if !keepsSingleClass || !restsOnScalesFromZero || is.classNodes.state != classIsEmpty {
		return ""
	}

	var edits []string
	if was.fields.selector != is.fields.selector {
		edits = append(edits, fmt.Sprintf("selects %s instead of %s", is.classNodes.class, was.classNodes.class))
	}
	if lost := lostTolerations(was.classNodes.class, is.classNodes.class); len(lost) > 0 {
		edits = append(edits, "no longer tolerates "+bounded.JoinTruncated(lost, advise.MaxNames, len(lost)))
	}
	if len(edits) == 0 {
		return ""
	}
	return "the class " + strings.Join(edits, " and ") + ", which no node can confirm"
}

// lostTolerations names the taints that could keep a Pod off a new node only after an edit of its class.
func lostTolerations(before, after *affinityclass.Class) (lost []string) {
	core := func(t v1alpha1.Toleration) corev1.Toleration {
		return corev1.Toleration{Key: t.Key, Operator: t.Operator, Value: string(t.Value), Effect: t.Effect}
	}
	for _, old := range before.Scheduling().Tolerations {
		covers := func(t v1alpha1.Toleration) bool { return constraints.Covers(core(t), core(old)) }
		mayBeNeeded := old.Effect != corev1.TaintEffectPreferNoSchedule && !taints.IsTransient(old.Key)
		if mayBeNeeded && !slices.ContainsFunc(after.Scheduling().Tolerations, covers) {
			taint := corev1.Taint{Key: cmp.Or(old.Key, "*"), Value: string(old.Value), Effect: old.Effect}
			lost = append(lost, strings.TrimSuffix(taint.ToString(), ":"))
		}
	}
	return lost
}
