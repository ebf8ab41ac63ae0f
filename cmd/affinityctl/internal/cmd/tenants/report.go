package tenants

// Report is the answer about all Tenants.
type Report struct {
	Tenants []Tenant `json:"tenants"` // by namespace, so that each stands below the one above it
	Notes   []string `json:"notes,omitempty"`
}

// Tenant is one of the Tenants.
type Tenant struct {
	Namespace   string   `json:"namespace"` // that it governs
	Name        string   `json:"name"`      // namespace/name of the object
	Depth       int      `json:"depth"`     // how many are above it
	Restricted  bool     `json:"restricted"`
	Allowed     []string `json:"allowed"`               // the effective list, of meaning where restricted
	AllowedFrom []string `json:"allowedFrom"`           // namespaces of the Tenants whose lists made it
	Default     string   `json:"default"`               // the effective one; empty for none
	DefaultFrom string   `json:"defaultFrom,omitempty"` // namespace of the Tenant that it comes from
	Missing     bool     `json:"missing"`               // a Tenant above it does not exist: nothing is allowed
	Fence       string   `json:"fence"`                 // what holds Pods there, in words
}
