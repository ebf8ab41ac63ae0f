package review

// Legible returns the annotations that can affect a verdict.
//
// Deprecated: Use RelevantAnnotations.
func Legible(all map[string]string) map[string]string { return RelevantAnnotations(all) }

// Overheard wraps begin so that each read is added to the review's recording.
//
// Deprecated: Use RecordReads.
func Overheard(begin Begin) Begin { return RecordReads(begin) }
