package placement

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Outsized is the former name of ExceedsLimits.
//
// Deprecated: Use ExceedsLimits.
func Outsized(object any) bool { return ExceedsLimits(object) }

// Vast is the former name of IsHugeQuantity.
//
// Deprecated: Use IsHugeQuantity.
func Vast(q *resource.Quantity) bool { return IsHugeQuantity(q) }

// Ties is the former name of VolumeAffectsPlacement.
//
// Deprecated: Use VolumeAffectsPlacement.
func Ties(v *v1.Volume) bool { return VolumeAffectsPlacement(v) }
