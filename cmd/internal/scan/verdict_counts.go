package scan

import (
	"github.com/cozystack/affinityclass/webhook/review"
)

// Verdicts counts verdicts by kind.
type Verdicts struct {
	Allowed     int `json:"allowed"`
	Denied      int `json:"denied"`
	Warned      int `json:"warned"`
	NotGoverned int `json:"notGoverned"`
	Unknown     int `json:"unknown"`
}

// Count counts one verdict.
func (s *Verdicts) Count(kind review.Kind) {
	switch kind {
	case review.Allowed:
		s.Allowed++
	case review.Denied:
		s.Denied++
	case review.Warned:
		s.Warned++
	case review.NotGoverned:
		s.NotGoverned++
	case review.Unknown:
		s.Unknown++
	}
}
