package repair

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// NameOneOf is like OtherClass for the given classes. Unlike OtherClass, it also serves a workload that has no class.
func (f *Search) NameOneOf(classes []*affinityclass.Class) []fix.Fix {
	if f.Release != nil && policy.OfRelease(f.Release).Class != "" {
		return nil
	}
	return f.chooseAmong(f.keepFitting(slices.Clone(classes)))
}
