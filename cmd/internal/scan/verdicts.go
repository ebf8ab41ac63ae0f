package scan

import (
	"github.com/cozystack/affinityclass/affinityclass"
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

// ViolationsOf returns a copy of the verdict's violations. If template is not nil, their field paths
// are relative to the object that contains the template.
func ViolationsOf(template *review.Template, v *review.Verdict) []affinityclass.Violation {
	found := append([]affinityclass.Violation{}, v.Violations...)
	if template == nil {
		return found
	}

	for i := range found {
		found[i].Field = template.Field(found[i].Field)
	}
	return found
}
