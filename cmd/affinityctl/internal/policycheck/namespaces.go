package policycheck

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage/typo"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// This file checks that the settings of namespaces have their intended effect. A namespace is governed if it
// has a mode (audit, warn or deny), and restricted if it may use only some classes. That list of allowed classes is
// enforced only if the namespace has the enforce label with the value deny.

// reasonUnknownMode is the reason for a namespace whose enforce label has an invalid value.
const reasonUnknownMode = "UnknownMode"

// ReasonDefaultNotAllowed is the reason for a namespace whose default is not among its allowed classes.
const ReasonDefaultNotAllowed = "DefaultNotAllowed"

// changeDefault is the fix for a default class that its namespace may not use.
var changeDefault = correct("if its Pods can run on the nodes of another class, name that class in its annotation " + policy.DefaultClassAnnotation)

// namespace has the settings of a namespace.
type namespace struct {
	name string
	// declared has what its labels and annotations say. NamespacePolicy has what is in effect, once the Tenants above it have
	// been applied too.
	declared policy.Namespace
	*policy.NamespacePolicy
	tenantsUnread bool
}

func (n *namespace) isGoverned() bool { return n.declared.Mode != "" }

func (n *namespace) hasRules() bool { return n.Restricted || n.Default != "" || n.declared.Inject }

// selectNamespaces returns the selected namespace, or else all that are governed or have class settings.
func selectNamespaces(st *state.State, selected string) (found []namespace) {
	for _, object := range state.Objects[*corev1.Namespace](st, state.Namespace) {
		n := namespace{name: object.Name, NamespacePolicy: st.Policy().NamespacePolicy(object.Name), tenantsUnread: HasUnreadTenants(st, object.Name)}
		n.declared, _ = st.Policy().Namespace(n.name)
		if n.name == selected || selected == "" && (n.isGoverned() || n.hasRules()) {
			found = append(found, n)
		}
	}
	return found
}

// HasUnreadTenants reports whether the Tenants were not read, and the name or the labels of a namespace suggest that
// it has one.
func HasUnreadTenants(st *state.State, name string) bool {
	object, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: name})
	hasTenantName := tenantv1.Path(name) != nil // such as tenant-root or tenant-web
	return (hasTenantName || found && inventory.OfTenant(object)) && st.UnreadTenants(name) != nil
}

// governFix returns the fix for a namespace that is not in deny mode. That is normally a plain adopt command.
// The scan suggests a different command if a workload in the namespace needs injection, and that one then
// takes precedence.
func governFix(namespace string, scanned *scan.Scan) []fix.Fix {
	plain := fix.Fix{Kind: fix.Govern, Actor: fix.Admin, Text: "adopt the namespace", Command: output.ShellWords("affinityctl", "adopt", namespace, "--apply")}
	for i := range scanned.Problems {
		for _, f := range scanned.Problems[i].Fixes {
			if f.Kind == plain.Kind && f.Object.Name == namespace && f.Command != plain.Command {
				return []fix.Fix{f}
			}
		}
	}
	return []fix.Fix{plain}
}

// missingClassFix says what to do about the name of a class that does not exist.
func missingClassFix(st *state.State, name string) string {
	if nearest := typo.NearestClass(name, st.Policy().Names()); nearest != "" {
		return "correct the name to " + nearest + ", if that class was meant"
	}
	return "create the AffinityClass"
}

// check reports the settings of a namespace that have no effect or block all its Pods.
// excluded is true if no label can make it governed.
func (n *namespace) check(st *state.State, excluded bool, scanned *scan.Scan) (found []Finding) {
	switch {
	case n.tenantsUnread: // its restrictions are not known
	case n.Missing && n.isGoverned():
		found = append(found, n.finding(diagnose.Problem, "TenantMissing", "", "may use no class, because its Tenant or an ancestor does not exist",
			correct("create the Tenant again, or delete the namespace")))
	default:
		if severity, problem := n.whyNotEnforced(); problem != "" {
			fixes := governFix(n.name, scanned)
			if excluded {
				fixes = []fix.Fix{correct("remove its settings, or take it out of the chart value excludedNamespaces or providerNamespaces")}
			} else if strings.HasPrefix(n.name, "kube-") { // deny mode could stop the cluster's own Pods
				fixes = []fix.Fix{correct("remove its settings, because it is a system namespace")}
			}
			found = append(found, n.finding(severity, "NotEnforced", "", problem, fixes...))
		}
	}

	hasInvalidMode := n.declared.Unknown
	if hasInvalidMode {
		found = append(found, n.finding(diagnose.Warning, reasonUnknownMode, "", "has an invalid mode, which counts as deny",
			correct("set its label "+policy.EnforceLabel+" to audit, warn or deny")))
	}

	// The namespace names a default class, but that is not the default in effect. A missing or unread Tenant
	// could cause that too, so leave those cases to the switch above.
	defaultIgnored := n.declared.DefaultClass != "" && !n.DefaultByNamespace
	if defaultIgnored && !n.Missing && !n.tenantsUnread {
		found = append(found, n.finding(diagnose.Problem, ReasonDefaultNotAllowed, n.declared.DefaultClass, "has the default class "+n.declared.DefaultClass+", which it may not use",
			changeDefault, fix.Fix{Kind: fix.AllowClass, Actor: fix.Admin, Text: "decide whether to add " + n.declared.DefaultClass + " to its allowed classes"}))
	}

	return append(found, classReferenceFindings(st, n)...)
}

// finding returns a finding whose message is the name of the namespace, followed by the problem.
func (n *namespace) finding(severity diagnose.Severity, reason, class, problem string, fixes ...fix.Fix) Finding {
	return Finding{
		Object: inventory.Object{APIVersion: "v1", Kind: state.Namespace.Kind, Name: n.name},
		Class:  class, Reason: reason, Severity: severity,
		Advice: advise.Advice{Problem: "namespace " + n.name + " " + problem, Fixes: fix.Order(fixes)},
	}
}

// whyNotEnforced explains why the mode of a namespace does not enforce its settings. The problem is empty if it does.
func (n *namespace) whyNotEnforced() (severity diagnose.Severity, problem string) {
	restricted := "is restricted (allowed: " + cmp.Or(strings.Join(n.Allowed, ","), "none") + "), but "
	switch {
	case n.Restricted && !n.isGoverned():
		return diagnose.Problem, restricted + "it is not governed, so its Pods can leave these classes"
	case n.hasRules() && !n.isGoverned():
		return diagnose.Warning, "has a default class or injection, but it is not governed, so they have no effect"
	case n.Restricted && n.declared.Unlabelled: // its mode comes only from the chart value platformNamespaces.all
		return diagnose.Warning, restricted + "only the label " + policy.EnforceLabel + "=deny makes that a security boundary"
	case n.Restricted && n.declared.Mode != policy.Deny:
		return diagnose.Warning, restricted + string(n.declared.Mode) + " mode admits Pods outside these classes"
	}
	return "", ""
}

// classReferenceFindings reports the default and allowed classes of a namespace that do not exist, and a
// default class that is reserved for other namespaces.
func classReferenceFindings(st *state.State, n *namespace) []Finding {
	names := append([]string{n.Default}, n.Allowed...)
	slices.Sort(names)

	var found []Finding
	for _, name := range slices.Compact(names) {
		// The name is empty if there is no default. If the classes were not read, each would appear to be missing.
		if name == "" || st.Unread("", state.AffinityClass) != nil {
			continue
		}

		class, err := st.Policy().Class(name)
		exists := slices.Contains(st.Policy().Names(), name)
		isDefault := name == n.Default
		isExclusive := err == nil && len(class.ExclusiveTaints()) > 0
		switch {
		case !exists && isDefault:
			found = append(found, n.finding(diagnose.Problem, "ClassNotFound", name, "has the default class "+name+", which does not exist", correct(missingClassFix(st, name))))
		case !exists:
			found = append(found, n.finding(diagnose.Warning, "ClassNotFound", name, "allows class "+name+", which does not exist", correct(missingClassFix(st, name))))
		case isDefault && isExclusive && !n.tenantsUnread && !n.Grants(name):
			found = append(found, n.finding(diagnose.Problem, "ClassReserved", name, "has the default class "+name+", which is reserved for other namespaces",
				changeDefault, fix.Fix{Kind: fix.GrantClass, Actor: fix.Admin, Text: "add " + n.name + " to spec.exclusive.namespaces of " + name + " if it should use the pool"}))
		}
	}
	return found
}
