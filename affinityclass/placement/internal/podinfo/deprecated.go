package podinfo

// Outsized is the former name of ExceedsLimits. It is public through placement.Workload.
//
// Deprecated: Use ExceedsLimits.
func (w *Workload) Outsized() bool { return w.ExceedsLimits() }
