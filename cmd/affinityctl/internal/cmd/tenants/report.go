package tenants

// Report lists the Tenants with their effective class settings.
type Report struct {
	Tenants []Tenant `json:"tenants"` // in tree order: each Tenant follows its parent
	Notes   []string `json:"notes,omitempty"`
}

// Tenant holds the settings of one Tenant, combined with those of its ancestors.
type Tenant struct {
	Namespace   string   `json:"namespace"` // namespace that the Tenant governs
	Name        string   `json:"name"`      // namespace/name of the object
	Depth       int      `json:"depth"`     // number of ancestors
	Restricted  bool     `json:"restricted"`
	Allowed     []string `json:"allowed"`               // effective allowed classes; meaningful only if Restricted
	AllowedFrom []string `json:"allowedFrom"`           // namespaces of the Tenants that restrict the list
	Default     string   `json:"default"`               // effective default class; empty if none
	DefaultFrom string   `json:"defaultFrom,omitempty"` // namespace of the Tenant that sets the default
	Missing     bool     `json:"missing"`               // true if an ancestor does not exist, so no class is allowed
	Fence       string   `json:"fence"`                 // describes where Pods in the namespace may run
}
