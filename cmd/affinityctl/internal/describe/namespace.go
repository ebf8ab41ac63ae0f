package describe

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// The values of Namespace.Mode besides deny, warn and audit.
const (
	NotGoverned = "none"
	ModeUnknown = "unknown" // the Namespace was not read
)

// Namespace is the effective policy of a namespace, from its labels, its annotations and its Tenants.
type Namespace struct {
	Name       string   `json:"name"`
	Mode       string   `json:"mode"`   // deny, warn or audit; none if it is not governed; unknown if it was not read
	Inject     bool     `json:"inject"` // classes are injected into its Pods while it is governed
	Tenant     bool     `json:"tenant"` // it belongs to a Tenant
	Restricted bool     `json:"restricted"`
	Allowed    []string `json:"allowed"` // effective allowed classes; meaningful only if restricted
	Default    string   `json:"default"` // effective default class; empty if none
	// Exemptions lists the unexpired AffinityExemptions that can apply to its Pods, if they were read.
	Exemptions []string `json:"exemptions,omitempty"`
	// TenantsUnread is true if its Tenants were not read, so that the allow-list and the default are
	// unknown.
	TenantsUnread bool `json:"tenantsUnread,omitempty"`

	// Closed lists the classes that the list of allowed classes, or the lack of one, admits but that the namespace cannot use. Only
	// the reports of tenants and status have it; see ClassAccess.Namespace.
	Closed ClosedClasses `json:"-"`

	// IsSystem is true if the server excludes the namespace, or its name has the prefix that Kubernetes reserves.
	// Nobody is advised to adopt it.
	IsSystem bool `json:"-"`
}

// NewNamespace returns the policy of a namespace. The State must have been created with Options.Tentative, so
// that it keeps tenant namespaces that are not governed, and with Namespace in Options.Whole.
func NewNamespace(st *state.State, name string) Namespace {
	settings, _ := st.Policy().Namespace(name) // the switch below handles a namespace that is not governed
	nsPolicy := st.Policy().NamespacePolicy(name)
	n := Namespace{
		Name:       name,
		Mode:       string(settings.Mode),
		Inject:     settings.Inject,
		Tenant:     nsPolicy.Tenant,
		Restricted: nsPolicy.Restricted,
		Allowed:    output.NonNil(nsPolicy.Allowed),
		Default:    nsPolicy.Default,
	}

	_, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: name})
	switch {
	case !found && st.Unread(name, state.Namespace) != nil:
		n.Mode = ModeUnknown
	case n.Mode == "": // only a governed namespace has a mode
		n.Mode = NotGoverned
	}

	n.TenantsUnread = source.HasUnreadTenants(st, name)
	n.IsSystem = strings.HasPrefix(name, "kube-") || isExcluded(st, name)

	for _, exemption := range st.Policy().Exemptions() {
		spec := exemption.Spec()
		coversNamespace := len(spec.Namespaces) == 0 || slices.Contains(spec.Namespaces, name)
		isUnexpired := spec.Expires == nil || spec.Expires.After(time.Now())
		if coversNamespace && isUnexpired {
			n.Exemptions = append(n.Exemptions, exemption.Name())
		}
	}
	return n
}

// isExcluded reports whether a namespace exists, and no setting can send its Pods to the server.
func isExcluded(st *state.State, name string) bool {
	object, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: name})
	return found && st.Options().Scope.Excludes(name, object.Labels)
}

// Governed reports whether the webhook is known to evaluate the namespace's Pods.
func (n *Namespace) Governed() bool { return n.Mode != NotGoverned && n.Mode != ModeUnknown }

// HasRules reports whether the namespace has a list of allowed classes, a default class or injection.
func (n *Namespace) HasRules() bool { return n.Restricted || n.Default != "" || n.Inject }

// PolicyUnknown reports whether the list of allowed classes and the default class could not be determined.
func (n *Namespace) PolicyUnknown() bool { return n.Mode == ModeUnknown || n.TenantsUnread }

// AllowedText formats the list of allowed classes for a table.
func (n *Namespace) AllowedText() string {
	switch {
	case n.TenantsUnread:
		return ModeUnknown
	case !n.Restricted:
		return "any"
	case len(n.Allowed) == 0:
		return "none"
	}
	return strings.Join(n.Allowed, ",")
}

// InjectText formats the injection setting for a table.
func (n *Namespace) InjectText() string {
	switch {
	case n.Mode == ModeUnknown:
		return ModeUnknown
	case n.Inject:
		return "yes"
	}
	return "no"
}

// NotEnforced explains why the namespace's Pods can leave their class, or returns "" in standard and deny mode.
func (n *Namespace) NotEnforced() string {
	effect := "is in " + n.Mode + " mode, which admits a Pod that violates its class"
	switch n.Mode {
	case string(policy.Deny), string(policy.Standard):
		return ""
	case ModeUnknown:
		return fmt.Sprintf("could not determine the mode: Namespace %s was not read", n.Name)
	case NotGoverned:
		effect = "is not governed, so its Pods can run outside their class"
	}

	if !n.IsSystem {
		effect += "; an admin can run affinityctl adopt " + output.ShellWords(n.Name)
	}
	return "namespace " + n.Name + " " + effect
}
