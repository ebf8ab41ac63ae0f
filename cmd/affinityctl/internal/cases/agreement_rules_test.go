package cases_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file says what it means for views to agree, and for a headline to match its body.

// response is the output of one command, as JSON and as text.
type response struct {
	command     string // the arguments, starting with the name of the command
	code        int
	text        string
	conclusions []conclusion.Workload
}

func (r *response) name() string { return strings.Fields(r.command)[0] }

// headline returns the first line of the text. Output that is not for a terminal is not wrapped.
func (r *response) headline() string {
	line, _, _ := strings.Cut(r.text, "\n")
	return line
}

// exactly describes all of a conclusion but its advice. Views of the same scenario must agree on that.
func exactly(c scan.Conclusion) string {
	return fmt.Sprintf("%s, reason %q, severity %q, by policy %t", c.Result, c.Reason, c.Severity, c.ByPolicy)
}

// byResult leaves out the severity, which impact lowers for a fault that exists without the change.
func byResult(c scan.Conclusion) string { return fmt.Sprintf("%s, reason %q", c.Result, c.Reason) }

// byFailure describes only whether new Pods are known to fail. A change has other severities than the present state.
func byFailure(c scan.Conclusion) string {
	switch c.Result {
	case diagnose.ResultDenied:
		return "denied"
	case diagnose.ResultPending, diagnose.ResultMayStayPending:
		return "finds no node"
	}
	return "is not known to fail"
}

// checkOfWhy matches the causes that only why looks for: a stall of the next rollout, and a DaemonSet that selects no node.
var checkOfWhy = regexp.MustCompile(`^(its Pods run, but it could not restart: |no node accepts its Pods: none matches )`)

// disagreements compares what the responses say about each workload that several of them list.
func disagreements(describe func(scan.Conclusion) string, responses ...*response) (found []string) {
	type claim struct{ command, description string }
	first := map[inventory.Object]claim{}

	for _, r := range responses {
		for _, w := range r.conclusions {
			if checkOfWhy.MatchString(w.Problem) && r.name() == "why" {
				continue
			}
			own := claim{r.command, describe(w.Conclusion)}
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
	goAhead    = regexp.MustCompile(`^(Nothing blocks|The change is safe|The change passes)`)
	deleteNow  = regexp.MustCompile(`(?m)^ *(fix: .*delete the Pending Pods$|run: kubectl delete .* pod )`)
	problemRow = regexp.MustCompile(`(?m)^Problem: `)
)

// contradictions compares the headline of a response with its conclusions, its text and its exit status.
func (r *response) contradictions() (found []string) {
	check := func(isWrong bool, what string) {
		if isWrong {
			found = append(found, fmt.Sprintf("%q: %s (exit status %d):\n%s", r.command, what, r.code, r.text))
		}
	}
	has := func(matches func(scan.Conclusion) bool) bool {
		return slices.ContainsFunc(r.conclusions, func(w conclusion.Workload) bool { return matches(w.Conclusion) })
	}
	headline := r.headline()
	hasProblem := has(func(c scan.Conclusion) bool { return c.Severity == diagnose.Problem })
	hasFinding := has(func(c scan.Conclusion) bool { return c.Result != diagnose.ResultRuns })
	hasDenial := has(func(c scan.Conclusion) bool { return c.Result == diagnose.ResultDenied })
	hasFailure := has(func(c scan.Conclusion) bool {
		return c.Result == diagnose.ResultDenied || c.Result == diagnose.ResultPending
	})
	saysProblem := strings.HasPrefix(headline, "Problems found")

	check(allClear.MatchString(headline) && hasFinding, "the headline is all clear, but a workload is not shown to run")
	check(strings.HasPrefix(headline, "No problems found") && r.code != 0, "the headline is all clear, but the command fails")
	switch r.name() {
	case "status":
		check(hasProblem && !saysProblem, "the headline omits a problem")
		check(problemRow.MatchString(r.text) && !saysProblem, "the headline omits a problem of the body")
		check(saysProblem && r.code != 1, "a problem does not fail")
	case "audit":
		check(hasProblem != saysProblem, "the headline and the conclusions differ")
		check(saysProblem && r.code != 1, "a problem does not fail")
	case "workloads":
		check(hasProblem != saysProblem, "the headline and the conclusions differ")
	case "why":
		check(hasDenial && r.code == 0, "a denial does not fail")
		check(strings.Contains(r.text, "do not delete it") && deleteNow.MatchString(r.text), "it advises both to keep and to delete a Pod")
	case "preview":
		check(hasFailure && r.code == 0, "a workload that cannot run does not fail")
		check(hasFailure && saysFits.MatchString(headline), "the headline says that it fits")
	case "adopt", "impact":
		check(goAhead.MatchString(headline) && r.code != 0, "the headline says to go ahead, but the command fails")
		check(hasProblem && goAhead.MatchString(headline), "the headline denies a problem")
		check(hasProblem && !strings.Contains(headline, " workload"), "the headline omits a problem")
	}

	startsWithWorkload := r.name() == "why" || r.name() == "preview"
	if startsWithWorkload && len(r.conclusions) == 1 {
		c := r.conclusions[0].Conclusion
		isCounted := strings.HasPrefix(headline, conclusion.Headline([]scan.Conclusion{c})) // a workload with several templates
		name := string(c.Reason)
		if name == "" || conclusion.IsUnverified(c) { // its phrase has no reason
			name = conclusion.Phrase(c)
		}
		isNamed := strings.Contains(headline, name)
		check(!isCounted && !isNamed, "the headline is not the conclusion")
	}
	return found
}

// saysFits matches the headlines of a preview in which every Pod fits.
var saysFits = regexp.MustCompile(`^\S+ \S+ (fits[:;]|can run \d)|can be scheduled|^All Pods can run`)

// refusals lists the reasons for which a command may print no report.
var refusals = map[string]struct {
	command string
	code    int
	message string // a part of the error
	percent int    // the limit, relative to the number of snapshots
}{
	"the snapshot lacks the Namespace":      {"status", exit.CodeUsage, "not found in the files", 5},
	"the snapshot has no Namespaces":        {"audit", exit.CodeUsage, "namespaces: not in the files", 5},
	"the change misspells a kind":           {"impact", exit.CodeUsage, "unknown kind", 1},
	"the snapshot lacks the owner of a Pod": {"why", exit.CodeNegative, "the snapshot contains no ", 5},
	"the snapshot lacks Nodes":              {"preview", exit.CodeUsage, "the snapshot has no Nodes", 5},
	"the change has nothing to explain":     {"why", exit.CodeUsage, "the files contain no Pods or workloads", 30},
	"the change has nothing to preview":     {"preview", exit.CodeUsage, "the files contain no Pod, workload or Machine", 30},
	"the change is a single Pod":            {"impact", exit.CodeUsage, "cannot affect other objects", 10},
	"the change has unknown Pod specs":      {"preview", exit.CodeUsage, "are unknown; preview a Pod", 2},
	"the namespace is excluded":             {"adopt", exit.CodeUsage, "is never governed", 10},
}

// findRefusal returns the key in refusals for a command that printed no report, or "".
func findRefusal(r *response, stderr string) string {
	for reason, refusal := range refusals {
		if r.code == refusal.code && r.name() == refusal.command && strings.Contains(stderr, refusal.message) {
			return reason
		}
	}
	return ""
}

func TestAgreementRules_Refusals(t *testing.T) {
	const noWorkloads = "nothing to evaluate: the files contain no Pods or workloads"
	for _, test := range []struct {
		command string
		code    int
		stderr  string
		want    bool
	}{
		{"why", exit.CodeUsage, noWorkloads, true},
		{"why", 0, noWorkloads, false},
		{"why", exit.CodeUsage, "unknown flag", false},
		{"impact", exit.CodeUsage, noWorkloads, false},
		{"status", 0, "", false},
	} {
		reason := findRefusal(&response{command: test.command, code: test.code}, test.stderr)
		if isExpected := reason != ""; isExpected != test.want {
			t.Errorf("%+v: got the reason %q", test, reason)
		}
	}
}

func TestAgreementRules_CanFail(t *testing.T) {
	web := inventory.Object{Kind: "Deployment", Namespace: "shop", Name: "web"}
	runs := []conclusion.Workload{{Object: web, Conclusion: scan.Conclusion{Result: diagnose.ResultRuns}}}
	pending := []conclusion.Workload{{Object: web, Conclusion: scan.Conclusion{Result: diagnose.ResultPending, Reason: diagnose.ReasonPendingInClass, Severity: diagnose.Problem}}}

	for _, describe := range []func(scan.Conclusion) string{exactly, byResult, byFailure} {
		if found := disagreements(describe, &response{conclusions: runs}, &response{conclusions: pending}); len(found) != 1 {
			t.Errorf("got %q, want one disagreement", found)
		}
	}

	for _, r := range []response{
		{"status", 0, "No problems found.", pending},
		{"status", 1, "No problems found.\nProblem: the server is down", runs},
		{"audit", 0, "Problems found: 1 workload could not restart.", pending},
		{"workloads", 0, "Problems found: 1 workload could not restart.", runs},
		{"why", 0, "Deployment shop/web: new Pods would run", pending},
		{"why", 0, "PendingInClass\n  do not delete it yet\n  fix: delete the Pending Pods", pending},
		{"preview", 0, "Pod shop/web-0: Fits", pending},
		{"preview", 1, "Deployment shop/web fits; new Pods would stay Pending (PendingInClass).", pending},
		{"adopt", 1, "Nothing blocks the 2 namespaces below.", pending},
		{"impact", 1, "The change is safe: it affects no existing workload.", pending},
	} {
		if r.contradictions() == nil {
			t.Errorf("no contradiction was found in %+v", r)
		}
	}
}
