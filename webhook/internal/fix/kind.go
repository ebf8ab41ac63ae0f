package fix

// Kind identifies a kind of change. The set is fixed.
type Kind string

// The kinds that need a person.
const (
	Correct        Kind = "Correct"        // correct a value that the problem names
	CorrectKey     Kind = "CorrectKey"     // replace or remove a label or annotation that has no effect
	ScopeExemption Kind = "ScopeExemption" // choose the namespaces of an AffinityExemption
)
