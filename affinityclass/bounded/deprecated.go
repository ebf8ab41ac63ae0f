package bounded

// Dear is the former name of [IsExpensiveQuantity].
//
// Deprecated: Use IsExpensiveQuantity.
func Dear(text string) bool { return IsExpensiveQuantity(text) }

// Some is the former name of [JoinTruncated].
//
// Deprecated: Use JoinTruncated.
func Some(names []string, few, total int) string { return JoinTruncated(names, few, total) }
