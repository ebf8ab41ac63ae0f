package verdict

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

// The comment on each reason gives its verdict for the manual, so its properties must agree with that.
func TestReason_EachHasProperties(t *testing.T) {
	source, err := os.ReadFile("reasons.go")
	if err != nil {
		t.Fatal(err)
	}
	declared := regexp.MustCompile(`((?:\t//.*\n)*)\t\w+ +Reason = "(\w+)"`).FindAllStringSubmatch(string(source), -1)
	if len(declared) < len(reasonProperties) {
		t.Fatalf("reasons.go declares %d reasons, and reasonProperties has %d", len(declared), len(reasonProperties))
	}

	for _, match := range declared {
		comment, reason := match[1], Reason(match[2])
		_, hasRow := reasonProperties[reason]
		rejects := strings.Contains(comment, "Verdict: Denied") || strings.Contains(comment, "Verdict: Unknown")
		switch {
		case !hasRow:
			t.Errorf("%s has no row in reasonProperties", reason)
		case reason.IsProblem() != (rejects || reason == Gated):
			t.Errorf("%s: IsProblem is %t, which contradicts the verdict in its comment", reason, reason.IsProblem())
		}
	}
}
