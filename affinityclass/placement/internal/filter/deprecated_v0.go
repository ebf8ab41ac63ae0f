package filter

// This file keeps deprecated methods working for existing callers.

// Theirs reports whether the violated term belongs to the blocking Pod.
//
// Deprecated: Use the Existing field.
func (r *Reason) Theirs() bool { return r.Existing }
