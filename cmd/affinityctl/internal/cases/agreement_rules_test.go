package cases_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file says what it means for views to agree, and for a headline to match its body.

// answer is what one command says, in JSON and as text.
type answer struct {
	command     string // the arguments, starting with the name of the command
	code        int
	text        string
	conclusions []conclusion.Workload
}

func (a *answer) name() string { return strings.Fields(a.command)[0] }

// headline returns the first line of the text. Output that is not for a terminal is not wrapped.
func (a *answer) headline() string {
	line, _, _ := strings.Cut(a.text, "\n")
	return line
}

// exactly describes all of a conclusion but its advice. Views that ask the same question must agree on that.
func exactly(c audit.Conclusion) string {
	return fmt.Sprintf("%s, reason %q, severity %q, by policy %t", c.Result, c.Reason, c.Severity, c.ByPolicy)
}

// byResult leaves out the severity, which impact lowers for a fault that exists without the change.
func byResult(c audit.Conclusion) string { return fmt.Sprintf("%s, reason %q", c.Result, c.Reason) }

// byFailure says only whether new Pods are known to fail. A change has other severities than the present state.
func byFailure(c audit.Conclusion) string {
	switch c.Result {
	case audit.ResultDenied:
		return "denied"
	case audit.ResultPending, audit.ResultMayStayPending:
		return "finds no node"
	}
	return "is not known to fail"
}

// disagreements compares what the answers say about each workload that several of them list.
func disagreements(describe func(audit.Conclusion) string, answers ...*answer) (found []string) {
	type claim struct{ command, description string }
	first := map[audit.Object]claim{}

	for _, a := range answers {
		for _, w := range a.conclusions {
			own := claim{a.command, describe(w.Conclusion)}
			earlier, known := first[w.Object]
			if !known {
				first[w.Object] = own
			} else if earlier.description != own.description {
				found = append(found, fmt.Sprintf("%s: %q says %s, but %q says %s", conclusion.Name(w.Object), earlier.command, earlier.description, own.command, own.description))
			}
		}
	}
	return found
}

var (
	allClear   = regexp.MustCompile(`^(No problems found|Every workload would run|The listed workloads would run)`)
	goAhead    = regexp.MustCompile(`^(Nothing blocks|The change is safe)`)
	deleteNow  = regexp.MustCompile(`(?m)^ *(fix: .*delete the Pending Pods$|run: kubectl delete .* pod )`)
	problemRow = regexp.MustCompile(`(?m)^Problem: `)
)

// contradictions compares the headline of an answer with its conclusions, its text and its exit status.
func (a *answer) contradictions() (found []string) {
	check := func(isWrong bool, what string) {
		if isWrong {
			found = append(found, fmt.Sprintf("%q: %s (exit status %d):\n%s", a.command, what, a.code, a.text))
		}
	}
	has := func(matches func(audit.Conclusion) bool) bool {
		return slices.ContainsFunc(a.conclusions, func(w conclusion.Workload) bool { return matches(w.Conclusion) })
	}
	headline := a.headline()
	hasProblem := has(func(c audit.Conclusion) bool { return c.Severity == audit.SeverityProblem })
	hasFinding := has(func(c audit.Conclusion) bool { return c.Result != audit.ResultRuns })
	hasDenial := has(func(c audit.Conclusion) bool { return c.Result == audit.ResultDenied })
	hasFailure := has(func(c audit.Conclusion) bool {
		return c.Result == audit.ResultDenied || c.Result == audit.ResultPending
	})
	saysProblem := strings.HasPrefix(headline, "Problems found")

	check(allClear.MatchString(headline) && hasFinding, "the headline is all clear, but a workload is not shown to run")
	switch a.name() {
	case "status":
		check(hasProblem && !saysProblem, "the headline omits a problem")
		check(problemRow.MatchString(a.text) && !saysProblem, "the headline omits a problem of the body")
		check(saysProblem && a.code != 1, "a problem does not fail")
	case "audit":
		check(hasProblem != saysProblem, "the headline and the conclusions differ")
		check(saysProblem && a.code != 1, "a problem does not fail")
	case "workloads":
		check(hasProblem != saysProblem, "the headline and the conclusions differ")
	case "why":
		check(hasDenial && a.code == 0, "a denial does not fail")
		check(strings.Contains(a.text, "do not delete it") && deleteNow.MatchString(a.text), "it advises both to keep and to delete a Pod")
	case "preview":
		check(hasFailure && a.code == 0, "a workload that cannot run does not fail")
		check(hasFailure && strings.Contains(headline, ": Fits"), "the headline says that it fits")
	case "adopt", "impact":
		check(goAhead.MatchString(headline) && a.code != 0, "the headline says to go ahead, but the command fails")
		check(hasProblem && (goAhead.MatchString(headline) || strings.Contains(headline, "blocks no Pod")), "the headline denies a problem")
		check(hasProblem && !strings.Contains(headline, " workload"), "the headline omits a problem")
	}

	startsWithWorkload := a.name() == "why" || a.name() == "preview"
	if startsWithWorkload && len(a.conclusions) == 1 {
		c := a.conclusions[0].Conclusion
		isCounted := strings.HasPrefix(headline, conclusion.Headline([]audit.Conclusion{c})) // a workload with several templates
		isNamed := strings.Contains(headline, string(c.Reason)) && (c.Reason != "" || strings.Contains(headline, conclusion.Phrase(c)))
		check(!isCounted && !isNamed, "the headline is not the conclusion")
	}
	return found
}

func TestAgreementRules_CanFail(t *testing.T) {
	web := audit.Object{Kind: "Deployment", Namespace: "shop", Name: "web"}
	runs := []conclusion.Workload{{Object: web, Conclusion: audit.Conclusion{Result: audit.ResultRuns}}}
	pending := []conclusion.Workload{{Object: web, Conclusion: audit.Conclusion{Result: audit.ResultPending, Reason: audit.PendingInClass, Severity: audit.SeverityProblem}}}

	for _, describe := range []func(audit.Conclusion) string{exactly, byResult, byFailure} {
		if found := disagreements(describe, &answer{conclusions: runs}, &answer{conclusions: pending}); len(found) != 1 {
			t.Errorf("got %q, want one disagreement", found)
		}
	}

	for _, a := range []answer{
		{"status", 0, "No problems found.", pending},
		{"status", 1, "No problems found.\nProblem: the server is down", runs},
		{"audit", 0, "Problems found: 1 workload could not restart.", pending},
		{"workloads", 0, "Problems found: 1 workload could not restart.", runs},
		{"why", 0, "Deployment shop/web: new Pods would run", pending},
		{"why", 0, "PendingInClass\n  do not delete it yet\n  fix: delete the Pending Pods", pending},
		{"preview", 0, "Pod shop/web-0: Fits", pending},
		{"adopt", 1, "Nothing blocks the 2 namespaces below.", pending},
		{"impact", 1, "The change is safe: it affects no workload.", pending},
	} {
		if a.contradictions() == nil {
			t.Errorf("no contradiction was found in %+v", a)
		}
	}
}
