package policy

// Reason is the machine-readable cause of a verdict. Package webhook/review defines the values.
// The type is declared here so that packages below the webhook, such as policyreport, can use it.
type Reason string
