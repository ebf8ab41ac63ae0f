package scan

import "github.com/cozystack/affinityclass/cmd/internal/scan/correction"

// Correction is a list of edits that make a proposed change harmless. The zero value has none.
type Correction = correction.Correction

// The kinds of edit with which a caller corrects its own findings about classes and namespaces.
const (
	KeepClass         = correction.KeepClass
	KeepClassSpec     = correction.KeepClassSpec
	KeepClassAndNodes = correction.KeepClassAndNodes
	KeepDefault       = correction.KeepDefault
	KeepGrant         = correction.KeepGrant
	KeepLabel         = correction.KeepLabel
	KeepNode          = correction.KeepNode
	KeepSelector      = correction.KeepSelector
	KeepSettings      = correction.KeepSettings
	KeepTaint         = correction.KeepTaint
	KeepToleration    = correction.KeepToleration
	SkipReservation   = correction.SkipReservation
	SkipTaint         = correction.SkipTaint
)
