package adopt

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	auditcmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/audit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

func (e *ExemptionCandidate) String() string {
	by := cmp.Or(e.Creator, "whoever creates them")
	if e.Controller != "" {
		by = cmp.Or(e.Creator, "the account of its operator")
	}
	return fmt.Sprintf("%s (%s): %s", by, cmp.Or(e.Controller, "no controller"), output.Some(e.Pods, 5))
}

// Text is the answer for people.
func (a *Report) Text(width int) string {
	var b strings.Builder
	b.WriteString(auditcmd.Report{Report: a.Audit}.Text(width))
	now := "not governed"
	if a.Mode != "" {
		now = "in mode " + string(a.Mode)
	}
	b.WriteString(output.Wrap(fmt.Sprintf("Namespace %s is %s. %s", a.Audit.Namespace, now, a.nextStep()), width, 2))
	if len(a.Awaited) == 0 && len(a.Exempt) > 0 {
		b.WriteString(output.Wrap("What cannot be mended takes an AffinityExemption, narrowed by ownerKind or podSelector, for who creates it:", width, 2))
		for i := range a.Exempt {
			b.WriteString(output.Wrap("  "+a.Exempt[i].String(), width, 4))
		}
	}
	return b.String()
}

// nextStep is what comes next.
func (a *Report) nextStep() string {
	switch lost := a.releasesWithLostClass(); {
	case a.Next != "":
		return fmt.Sprintf("Next: kubectl label namespace %s %s=%s --overwrite, or this command with --apply", a.Audit.Namespace, policy.EnforceLabel, a.Next)
	case len(lost) > 0:
		return "Mend first, since their Pods would be refused in every mode: " + output.Some(lost, 5)
	case len(a.Ends) > 0:
		return "Once it is governed its accounts are exempt nowhere; take them out of AffinityExemption " + output.Some(a.Ends, 5) + " first, and see by affinityctl impact whom that hits"
	case a.Mode == "":
		return "Mend first what is refused in every mode, or could not be told: affinityctl audit --mode audit lists it"
	case len(a.Awaited) > 0:
		return "Releases are being given their class, or are upgraded with it; ask again when they are ready: " + output.Some(a.Awaited, 5)
	case a.blocked():
		return "Mend what is listed first"
	default:
		return "Nothing is left to do"
	}
}
