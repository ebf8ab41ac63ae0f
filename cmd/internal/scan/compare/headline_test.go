package compare_test

import (
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestChange_Headline(t *testing.T) {
	inClass := compare.Assessment{Verdict: review.Allowed, Reason: review.ContractKept, Class: "a", Injected: true}
	with := func(edit func(*compare.Assessment)) compare.Assessment {
		edited := inClass
		edit(&edited)
		return edited
	}
	pending := with(func(s *compare.Assessment) { s.Pending = "no node" })
	denied := compare.Assessment{Verdict: review.Denied, Reason: review.ContractBroken, Class: "a", Message: "m"}
	warned := compare.Assessment{Verdict: review.Warned, Reason: review.ContractBroken, Class: "a", Message: "m"}
	relabelled := with(func(s *compare.Assessment) { s.Mismatch, s.Outside, s.Pending = "m", true, "no node" })

	for want, change := range map[string]compare.Change{
		"would stay Pending if recreated":                                {Before: inClass, After: pending},
		"would no longer stay Pending if recreated":                      {Before: pending, After: inClass},
		"would move from class a to b if recreated":                      {Before: inClass, After: with(func(s *compare.Assessment) { s.Class = "b" })},
		"would no longer get node constraints by injection if recreated": {Before: inClass, After: compare.Assessment{Verdict: review.NotGoverned}},
		"would be denied (ContractBroken) if recreated":                  {Before: inClass, After: denied},
		"would be admitted with a warning (ContractBroken) if recreated": {Before: denied, After: warned},
		"would be evicted":                    {Before: pending, After: with(func(s *compare.Assessment) { s.Pending, s.Evicted = "no node", "m" })},
		"would be on a node reserved for gpu": {Before: inClass, After: with(func(s *compare.Assessment) { s.Reserved = "gpu" })},
		"could not be evaluated":              {Before: inClass, After: compare.Assessment{Verdict: review.Unknown}},

		"would be outside the class and would no longer match the node, and would stay Pending if recreated": {Before: inClass, After: relabelled},
		"would no longer be denied (ContractBroken) if recreated, provided that the creator is mover": {
			Before: denied, After: compare.Assessment{Verdict: review.Allowed, Reason: review.ContractKept, Class: "a"}, Creator: "mover",
		},
	} {
		if got := change.Headline(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
