package audit

import "github.com/cozystack/affinityclass/webhook/internal/correction"

// Correction is a list of edits that make a proposed change harmless. The zero value has none.
type Correction = correction.Correction

// The kinds of edit with which a caller corrects its own findings about classes and namespaces.
const (
	KeepClass         = correction.KeepClass
	KeepClassSpec     = correction.KeepClassSpec
	KeepClassAndNodes = correction.KeepClassAndNodes
	KeepGrant         = correction.KeepGrant
	KeepSettings      = correction.KeepSettings
	KeepTaint         = correction.KeepTaint
	SkipReservation   = correction.SkipReservation
)
