package bounded

// Unread is a field that nobody reads. To name a large one so is faster than to leave it out: the
// reader of JSON passes over a value that it is asked for as a whole, and over one that it does not
// know token by token, which takes longer. What is wrong with it is found in both ways.
// Tag it omitzero, and it is not written.
type Unread struct{}

// UnmarshalJSON keeps nothing.
func (*Unread) UnmarshalJSON([]byte) error { return nil }
