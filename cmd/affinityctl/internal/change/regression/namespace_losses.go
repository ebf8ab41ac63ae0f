package regression

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/taints"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/plainpod"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/checks"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// findNamespaceLosses returns the losses that findClassLosses does not explain.
func (c comparison) findNamespaceLosses() (found []Finding) {
	classes := c.before.policies.Names()
	for _, name := range slices.Sorted(maps.Keys(c.after.plain.Namespaces)) {
		n := namespaceComparison{
			comparison: c, name: name,
			was: c.before.plain.Namespaces[name], is: c.after.plain.Namespaces[name],
			oldPolicy: c.before.policies.NamespacePolicy(name), nsPolicy: c.after.policies.NamespacePolicy(name),
		}
		n.settings, _ = c.after.policies.Namespace(name)
		found = append(found, n.findLosses(classes)...)
	}
	return found
}

// namespaceComparison compares the plain Pods of one namespace.
type namespaceComparison struct {
	comparison
	name                string
	was, is             *plainpod.Namespace // was is nil for a new namespace
	oldPolicy, nsPolicy *policy.NamespacePolicy
	settings            policy.Namespace // after the change
}

func (n *namespaceComparison) findLosses(classes []string) (found []Finding) {
	// 1. A new namespace has nothing to lose, and its nodes may be the next step.
	if n.was == nil {
		if is := n.is.Unnamed; is.Class != "" && !is.CanRun() && !n.isLossOfClass(is.Class, is) {
			return []Finding{n.newStop("", is)}
		}
		return nil
	}

	// 2. To lose a class while allowing one that does not exist is a misspelling, and not a withdrawal.
	if f, isMisspelled := n.findMisspelledClass(classes); isMisspelled {
		return []Finding{f}
	}

	// 3. Compare the Pod that names no class.
	if f, isSkipped := n.findSkippedDefault(); isSkipped {
		found = append(found, f)
	} else if was, is := n.was.Unnamed, n.is.Unnamed; is.IsWorseThan(was) && !n.isLossOfClass(is.Class, is) {
		f := n.newStop("", is)
		hasDefault := cmp.Or(n.nsPolicy.Default, n.settings.DefaultClass) != "" && (is.Class != "" || is.Stage <= plainpod.Violates)
		if hasDefault && was.CanRun() && !is.CanRun() {
			f.fail(is)
			f.Correction = n.correctNamespace(n.name, f.Class)
		}
		found = append(found, f)
	}

	// 4. Compare the Pods that name a class.
	var withdrawn []string
	for _, class := range classes {
		was, is := n.was.Naming(class), n.is.Naming(class)
		isReported := len(found) > 0 && found[0].Class == class
		if !is.IsWorseThan(was) || isReported || n.isLossOfClass(class, is) {
			continue
		}

		isAllowedOrGranted := is.Stage != plainpod.NotOffered && (n.nsPolicy.Restricted || n.nsPolicy.Grants(class))
		if isAllowedOrGranted && was.CanRun() && !is.CanRun() {
			f := n.newStop(class, is)
			f.fail(is)
			f.Correction = n.correctNamespace(n.name, class)
			found = append(found, f)
		} else {
			withdrawn = append(withdrawn, class)
		}
	}

	// 5. Name what the change withdraws. One entry is enough for a namespace.
	switch what := n.describeWithdrawal(withdrawn, classes); {
	case what == "":
	case len(found) == 0:
		f := n.newLoss(cmp.Or(strings.Join(withdrawn, ","), n.was.Unnamed.Class))
		f.Reason, f.phrase, f.cause = reasonWithdrawn, "would lose the use of a class", what
		f.Problem = "new Pods of namespace " + n.name + " " + what
		f.IsPurpose = what == describeLostClasses(withdrawn) && !slices.ContainsFunc(withdrawn, n.isLostWithoutNewReservation)
		found = append(found, f)
	case len(withdrawn) > 0:
		found[0].Problem, found[0].cause = fix.Clauses(found[0].Problem, "its Pods also "+what), found[0].cause+what
	}
	if len(found) > 0 {
		return found
	}

	// 6. The Pods run with another default, but their images may not.
	return n.findPlatformOfNewDefault()
}

// findPlatformOfNewDefault returns a warning if a new default has an operating system or architecture that the Pods
// of the namespace could not use before.
func (n *namespaceComparison) findPlatformOfNewDefault() []Finding {
	was, is := n.was.Unnamed, n.is.Unnamed
	if is.Class == "" || is.Class == was.Class {
		return nil
	}
	former := cmp.Or(n.before.pools[was.Class].class, &affinityclass.Class{})
	platform := taints.GainedPlatform([]*affinityclass.Class{former}, was.Nodes, is.Nodes)
	if platform == "" {
		return nil
	}

	f := n.newLoss(is.Class)
	f.Reason, f.phrase, f.cause = reasonNewPlatform, "would gain a platform", is.Class+platform
	f.Problem = "new Pods of namespace " + n.name + " get the default class " + is.Class + ", and their images may not run on its nodes with " + platform
	return []Finding{f}
}

// isLossOfClass reports whether findClassLosses explains why a Pod of the namespace has a result.
func (n *namespaceComparison) isLossOfClass(class string, result *plainpod.Result) bool {
	matches := func(prefix string) bool { return strings.HasPrefix(n.name, strings.TrimSuffix(prefix, "*")) }
	if result.Stage == plainpod.NotOffered && slices.ContainsFunc(n.revokedPrefixes(class), matches) {
		return true
	}

	// If the class was broken before, its loss is only a warning, and must not hide a new default.
	was, is := n.before.plain.Naming(class), n.after.plain.Naming(class)
	isNewDefault := result == n.is.Unnamed && n.oldPolicy.Default != class
	return n.before.isReported(class) && is.IsWorseThan(was) && is.Stage == result.Stage && (was.CanRun() || !isNewDefault)
}

func (n *namespaceComparison) newLoss(class string) Finding {
	return newWarning(inventory.Object{APIVersion: "v1", Kind: state.Namespace.Kind, Name: n.name}, "", class, advise.Advice{})
}

// newStop returns a warning about the Pods that name a class, or that name none if named is empty.
func (n *namespaceComparison) newStop(named string, result *plainpod.Result) Finding {
	which := "name no class"
	if named != "" {
		which = "name class " + named
	} else if result.Class != "" {
		which = "get the default class " + result.Class
	}

	f := n.newLoss(cmp.Or(named, result.Class, n.settings.DefaultClass))
	f.describeStop("new Pods of namespace "+n.name+" that "+which, result)
	f.cause = which + result.Cause
	return f
}

// findMisspelledClass returns a failure if the allowed classes gain a name that does not exist, and a Pod that could
// run is no longer allowed.
func (n *namespaceComparison) findMisspelledClass(classes []string) (f Finding, isMisspelled bool) {
	at := slices.IndexFunc(n.nsPolicy.Allowed, func(class string) bool {
		return n.after.pools[class].class == nil && !slices.Contains(n.oldPolicy.Allowed, class)
	})
	if at < 0 || n.settings.Mode == "" {
		return Finding{}, false
	}
	lost := slices.DeleteFunc(slices.Clone(classes), func(class string) bool { return n.nsPolicy.Allows(class) || !n.was.Naming(class).CanRun() })
	losesUnnamed := n.was.Unnamed.CanRun() && n.is.Unnamed.Stage <= plainpod.Violates
	if len(lost) == 0 && !losesUnnamed {
		return Finding{}, false
	}

	missing := n.nsPolicy.Allowed[at]
	result := &plainpod.Result{Stage: plainpod.Violates, Reason: string(review.ClassNotFound), Cause: "the namespace allows class " + missing + ", which does not exist"}
	if n.settings.Mode.EnforcesClasses() {
		result.Stage = plainpod.Denied
	}

	named := ""
	if !losesUnnamed {
		named = lost[0]
	}
	f = n.newStop(named, result)
	f.fail(result)
	f.Fixes = []fix.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: "correct the name " + missing + " in its allowed classes, or create that class in the same change"}}
	return f, true
}

// findSkippedDefault returns a loss if a Tenant newly has a default class that it may not use. The loss fails unless
// the Pods can run with another default.
func (n *namespaceComparison) findSkippedDefault() (f Finding, isSkipped bool) {
	tenant, class := skippedDefault(n.after.policies, n.name)
	_, oldClass := skippedDefault(n.before.policies, n.name)
	dependsOnTenant := n.settings.Mode != "" && n.settings.DefaultClass == "" && !n.nsPolicy.Missing
	if class == "" || class == oldClass || !dependsOnTenant {
		return Finding{}, false
	}

	f = n.newLoss(cmp.Or(n.was.Unnamed.Class, class))
	f.Reason, f.phrase = checks.ReasonDefaultNotAllowed, "would not get the default class"
	f.cause = "Tenant " + tenant + " has the default class " + class + ", which it may not use"
	f.Problem = "new Pods of namespace " + n.name + " would not get their default: " + f.cause
	if is := n.is.Unnamed; n.was.Unnamed.CanRun() && !is.CanRun() {
		f.fail(is)
		f.Correction = n.correctNamespace(n.name, class)
	}
	return f, true
}

// skippedDefault returns the nearest Tenant that has a default class, and that class, if the Tenant may not use it.
// A NamespacePolicy has only the default that is in effect.
func skippedDefault(policies *policy.Snapshot, namespace string) (name, class string) {
	for _, above := range slices.Backward(tenantv1.Path(namespace)) {
		tenant, _ := policies.TenantOf(above)
		if tenant.Default == "" {
			continue
		}
		if policies.NamespacePolicy(above).Allows(tenant.Default) {
			break
		}
		return tenant.Namespace + "/" + tenant.Name, tenant.Default
	}
	return "", ""
}

// isLostWithoutNewReservation reports whether the namespace loses a class for another reason than that the change starts to
// reserve it, or all its nodes.
func (n *namespaceComparison) isLostWithoutNewReservation(class string) bool {
	keepsOut := func(reserved *affinityclass.Class) bool {
		pool := n.after.pools[reserved.Name()]
		isOutside := func(node *corev1.Node) bool { return !pool.reserves(node.Name) }
		hasClass := reserved.Name() == class || !slices.ContainsFunc(n.was.Naming(class).Nodes, isOutside)
		return len(n.before.pools[reserved.Name()].taints) == 0 && !n.nsPolicy.Grants(reserved.Name()) && hasClass
	}
	return !n.nsPolicy.Allows(class) || !slices.ContainsFunc(n.after.policies.Exclusive(), keepsOut)
}

func describeLostClasses(classes []string) string {
	return "can no longer use class " + output.Some(classes, advise.MaxNames)
}

// describeWithdrawal says what the Pods of the namespace no longer get, or returns "".
func (n *namespaceComparison) describeWithdrawal(withdrawn, classes []string) string {
	var parts []string
	if len(withdrawn) > 0 {
		parts = append(parts, describeLostClasses(withdrawn))
	}

	// To choose another default is a move, and no loss.
	was, is := n.was.Unnamed, n.is.Unnamed
	fallsBack := is.Class == "" || n.nsPolicy.DefaultByCluster && !n.oldPolicy.DefaultByCluster
	stillExists := n.after.pools[was.Class].class != nil
	if fallsBack && was.CanRun() && was.Class != is.Class && stillExists && !slices.Contains(withdrawn, was.Class) {
		parts = append(parts, "no longer get class "+was.Class+" by default")
	}

	mustCopy := func(was, is *plainpod.Result) bool { return was.CanRun() && !was.CopiesClass && is.CopiesClass }
	mustCopyNamed := func(class string) bool { return mustCopy(n.was.Naming(class), n.is.Naming(class)) }
	if !n.settings.Inject && (mustCopy(was, is) || slices.ContainsFunc(classes, mustCopyNamed)) {
		parts = append(parts, "must have the constraints of their class themselves, because injection is off")
	}
	return strings.Join(parts, ", and ")
}
