package drain

// Suggestions holds the notes of a report that recommend a flag, so that the web UI can offer it.
type Suggestions struct {
	Rolling, WholeNode, PriorityClass []string
}
