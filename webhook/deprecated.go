package webhook

// Foreteller is the former name of ImpactPredictor.
//
// Deprecated: Use ImpactPredictor.
type Foreteller = ImpactPredictor
