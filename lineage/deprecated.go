package lineage

// Refuses is the former name of [IsClosedSchemaMessage].
//
// Deprecated: Use IsClosedSchemaMessage.
func Refuses(message any) bool { return IsClosedSchemaMessage(message) }
