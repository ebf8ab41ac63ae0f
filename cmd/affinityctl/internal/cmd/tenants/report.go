package tenants

import (
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
)

// Report lists the Tenants with their effective class settings.
type Report struct {
	Tenants []Tenant `json:"tenants"` // in tree order: each Tenant follows its parent
	// Namespaces lists the namespaces without a Tenant of their own that have an allow-list, a default
	// class or injection.
	Namespaces []describe.Namespace `json:"namespaces,omitempty"`
	Warnings   []string             `json:"warnings,omitempty"` // settings that are not enforced
	Notes      []string             `json:"notes,omitempty"`    // data that could not be read

	onlyOwn bool // Tenants could not be listed, so the source of each setting is unknown
}

// Tenant holds the settings of one Tenant, combined with those of its ancestors.
type Tenant struct {
	Namespace   string   `json:"namespace"` // namespace that the Tenant governs
	Name        string   `json:"name"`      // namespace/name of the object
	Depth       int      `json:"depth"`     // number of ancestors
	Restricted  bool     `json:"restricted"`
	Allowed     []string `json:"allowed"`               // effective allowed classes, except those reserved for others; meaningful only if Restricted
	AllowedFrom []string `json:"allowedFrom"`           // namespaces whose Tenant restricts the list, and ancestors whose annotation does
	Default     string   `json:"default"`               // effective default class; empty if none
	DefaultFrom string   `json:"defaultFrom,omitempty"` // namespace of the Tenant that sets the default
	Missing     bool     `json:"missing"`               // true if an ancestor does not exist, so no class is allowed
	Fence       string   `json:"fence"`                 // describes where Pods in the namespace may run

	Mode   string `json:"mode,omitempty"`   // deny, warn or audit; none if the namespace is not governed; unknown if it was not read
	Inject bool   `json:"inject,omitempty"` // classes are injected into the namespace's Pods while it is governed
	// RestrictedByAnnotation is true if the Namespace's allowed-classes annotation also restricts the list.
	RestrictedByAnnotation bool `json:"restrictedByAnnotation,omitempty"`
	// DefaultByAnnotation is true if the Namespace's default-class annotation sets the default.
	DefaultByAnnotation bool `json:"defaultByAnnotation,omitempty"`

	// Closed is as in describe.Namespace.
	Closed describe.ClosedClasses `json:"-"`
}
