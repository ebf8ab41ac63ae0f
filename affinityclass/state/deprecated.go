package state

// Tame caps the resource quantities of an object.
//
// Deprecated: Use ClampQuantities.
func Tame(object any) []Finding { return ClampQuantities(object) }
