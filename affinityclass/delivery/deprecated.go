package delivery

// Closed is the former name of [ClosedSchemaAdvice].
//
// Deprecated: Use ClosedSchemaAdvice.
const Closed = ClosedSchemaAdvice
