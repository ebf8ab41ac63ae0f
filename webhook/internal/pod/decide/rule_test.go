package decide_test

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/pod/decide"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

func TestPod_UnknownRuleIsEnforced(t *testing.T) {
	const rule decide.Rule = "unknown"
	pods := map[string]pod{
		"no class":                            {},
		"inside its class":                    {class: "dc1", zone: "dc1"},
		"outside a class that only audits":    {class: "audited"},
		"pinned inside its class":             {class: "dc1", node: "n1", noInjection: true},
		"pinned outside a class that audits":  {class: "audited", node: "n2"},
		"pinned, with a default":              {defaultClass: "dc1", node: "n2"},
		"reaches reserved nodes":              {tolerant: true},
		"has a node affinity of a new syntax": {class: "dc1", newAffinity: true},
	}
	modes := map[policy.Mode]verdict.Kind{policy.Deny: verdict.Denied, policy.Standard: verdict.Denied, policy.Warn: verdict.Warned, policy.Audit: verdict.Allowed}

	for mode, want := range modes {
		for name, p := range pods {
			t.Run(string(mode)+"/"+name, func(t *testing.T) {
				p.mode, p.namespaceMode = mode, mode
				decision := decide.PodWithViolation(p.describe(t), rule)
				isReported := slices.ContainsFunc(decision.Finding.Violations, func(v decide.Violation) bool { return v.Rule == rule })
				if decision.Kind != want || !isReported {
					t.Errorf("got %s with the violations %v, want %s with the rule %q", decision.Kind, decision.Finding.Violations, want, rule)
				}
			})
		}
	}
}

func TestRule_EachHasReason(t *testing.T) {
	source, err := os.ReadFile("rule.go")
	if err != nil {
		t.Fatal(err)
	}
	declared := regexp.MustCompile(`(\w+) +Rule = "(.+?)"`).FindAllStringSubmatch(string(source), -1)
	if len(declared) < len(decide.RuleReasons) {
		t.Fatalf("rule.go declares %d rules, and ruleReasons has %d", len(declared), len(decide.RuleReasons))
	}

	for _, match := range declared {
		name, rule := match[1], decide.Rule(match[2])
		if reason := decide.RuleReasons[rule]; !reason.IsViolation() && rule != decide.WrongNode {
			t.Errorf("%s has the reason %q; give it a row in ruleReasons, with a reason that is a violation", name, reason)
		}
	}
}
