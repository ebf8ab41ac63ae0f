package scan_test

import (
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/review"
)

func TestImpactChange_Headline(t *testing.T) {
	inClass := scan.Stand{Verdict: review.Allowed, Reason: review.ContractKept, Class: "a", Injected: true}
	with := func(edit func(*scan.Stand)) scan.Stand {
		edited := inClass
		edit(&edited)
		return edited
	}
	pending := with(func(s *scan.Stand) { s.Pending = "no node" })
	denied := scan.Stand{Verdict: review.Denied, Reason: review.ContractBroken, Class: "a", Message: "m"}
	warned := scan.Stand{Verdict: review.Warned, Reason: review.ContractBroken, Class: "a", Message: "m"}
	relabelled := with(func(s *scan.Stand) { s.Mismatch, s.Outside, s.Pending = "m", true, "no node" })

	for want, change := range map[string]scan.ImpactChange{
		"would stay Pending if recreated":                                {Before: inClass, After: pending},
		"would no longer stay Pending if recreated":                      {Before: pending, After: inClass},
		"would move from class a to b if recreated":                      {Before: inClass, After: with(func(s *scan.Stand) { s.Class = "b" })},
		"would no longer get node constraints by injection if recreated": {Before: inClass, After: scan.Stand{Verdict: review.NotGoverned}},
		"would be denied (ContractBroken) if recreated":                  {Before: inClass, After: denied},
		"would be admitted with a warning (ContractBroken) if recreated": {Before: denied, After: warned},
		"would be evicted":                    {Before: pending, After: with(func(s *scan.Stand) { s.Pending, s.Evicted = "no node", "m" })},
		"would be on a node reserved for gpu": {Before: inClass, After: with(func(s *scan.Stand) { s.Reserved = "gpu" })},
		"could not be evaluated":              {Before: inClass, After: scan.Stand{Verdict: review.Unknown}},

		"would be outside the class and would no longer match the node, and would stay Pending if recreated": {Before: inClass, After: relabelled},
		"would no longer be denied (ContractBroken) if recreated, provided that the creator is mover": {
			Before: denied, After: scan.Stand{Verdict: review.Allowed, Reason: review.ContractKept, Class: "a"}, Creator: "mover",
		},
	} {
		if got := change.Headline(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}
