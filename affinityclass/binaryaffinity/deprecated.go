package binaryaffinity

// WeightsEnd has no effect.
//
// Deprecated: No release rejects values with weights by default. Use --refuse-weights to reject them.
const WeightsEnd = "0.3.0"
