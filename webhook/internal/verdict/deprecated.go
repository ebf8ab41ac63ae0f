package verdict

// Told returns the message for an Event.
//
// Deprecated: Use EventMessage.
func (v *Verdict) Told() string { return v.EventMessage() }
