package bounded

// Unread is a field type that discards its JSON value. Declaring a large field as Unread is faster
// than omitting it, because the decoder skips unknown fields token by token. Syntax errors are
// still detected. Tag the field omitzero to leave it out when encoding.
type Unread struct{}

// UnmarshalJSON discards the value.
func (*Unread) UnmarshalJSON([]byte) error { return nil }
