package adopt

import (
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report is what becomes of a namespace that is switched on, with its JSON.
type Report struct {
	Mode policy.Mode `json:"mode"` // of the namespace now; empty when it does not opt in
	// Next is the mode to go to: empty when nothing is left to do, or something is to be
	// mended first.
	Next policy.Mode `json:"next"`
	// Awaited are the releases that are being given their class, or are upgraded with it:
	// these take time, and nothing is to be mended for them.
	Awaited []string `json:"awaited,omitempty"`
	// Exempt are the Pods that mode deny would refuse, by who creates them: for who would
	// rather exempt them than mend them.
	Exempt []ExemptionCandidate `json:"exempt,omitempty"`
	Audit  *audit.Report        `json:"audit"`
	// Ends are the AffinityExemptions that name an account of a namespace which is not governed yet:
	// once it is, that account is exempt nowhere.
	Ends []string `json:"ends,omitempty"`
}

// hasDenials says whether something is refused, or that could not be told.
func hasDenials(s *audit.Summary) bool { return s.Denied+s.Unknown+s.Missing > 0 || s.Unread() }

// blocked says whether mode deny would refuse something, now or while releases are upgraded, or
// that could not be told.
func (a *Report) blocked() bool {
	s := &a.Audit.Summary
	return len(a.Awaited) > 0 || hasDenials(s) || a.Mode != "" && s.Underived > 0
}

// releasesWithLostClass are the releases whose class cannot be had: their Pods are refused in every mode.
func (a *Report) releasesWithLostClass() (names []string) {
	for i := range a.Audit.Releases {
		if r := &a.Audit.Releases[i]; r.Lost {
			names = append(names, r.Release)
		}
	}
	return names
}

// ExemptionCandidate are Pods that an AffinityExemption could let through.
type ExemptionCandidate struct {
	// Controller is the kind.group of what controls them; empty where nothing does.
	Controller string `json:"controller"`
	// Creator is the account that creates them; empty where that does not follow from the kind.
	Creator string   `json:"creator"`
	Pods    []string `json:"pods"`
}

// exemptionCandidates are the Pods that are refused, by what controls them.
func exemptionCandidates(report *audit.Report) (found []ExemptionCandidate) {
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			if f.Verdict != review.Denied {
				continue
			}
			at := slices.IndexFunc(found, func(e ExemptionCandidate) bool { return e.Controller == f.Controller })
			if at < 0 {
				at, found = len(found), append(found, ExemptionCandidate{Controller: f.Controller})
				if accounts := review.Creators(schema.ParseGroupKind(f.Controller)); len(accounts) > 0 {
					found[at].Creator = accounts[0]
				}
			}
			found[at].Pods = append(found[at].Pods, f.Pod)
		}
	}
	return found
}
