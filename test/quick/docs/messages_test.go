package docs_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/webhook/review"
)

const messagesPage = "docs/reference/messages.md"

func TestMessageReference_ListsExactlyTheReasonsInTheCode(t *testing.T) {
	declared := findInSource(t, regexp.MustCompile(`\w\s+(?:review\.|decisions\.)?Reason += "(\w+)"`))
	_, tables, _ := strings.Cut(read(t, messagesPage), "\n## ") // skip the table of verdicts
	var listed []string
	reasonRow := regexp.MustCompile("(?m)^\\| `(\\w+)` \\|")
	for _, row := range reasonRow.FindAllStringSubmatch(tables, -1) {
		listed = append(listed, row[1])
	}
	results := regexp.MustCompile(`(?s)\n## Conclusions\n.*?\n## `) // its table lists results, not reasons
	findings := results.ReplaceAllString(read(t, "docs/reference/findings.md"), "\n## ")
	for _, row := range reasonRow.FindAllStringSubmatch(findings, -1) {
		if !slices.Contains(listed, row[1]) {
			listed = append(listed, row[1])
		}
	}
	slices.Sort(listed)
	if diff := cmp.Diff(declared, listed); diff != "" {
		t.Errorf("reasons (-in the code +in %s):\n%s", messagesPage, diff)
	}
}

func TestFindingReference_ListsExactlyTheResultsInTheCode(t *testing.T) {
	declared := findInSource(t, regexp.MustCompile(`\bResult\w+ +Result += "(\w+)"`))

	_, section, _ := strings.Cut(read(t, "docs/reference/findings.md"), "\n## Conclusions\n")
	section, _, _ = strings.Cut(section, "\n## ")
	var listed []string
	for _, row := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\|").FindAllStringSubmatch(section, -1) {
		listed = append(listed, row[1])
	}
	slices.Sort(listed)

	if diff := cmp.Diff(declared, listed); diff != "" {
		t.Errorf("results (-in the code +in findings.md):\n%s", diff)
	}
}

// Every reason that is declared with a status code is triggered here. Its row must show the code
// that the server returns, and have the anchor that SARIF output links to.
func TestMessageReference_ShowsTheCodeOfEveryDenial(t *testing.T) {
	page := read(t, messagesPage)
	examples := otherDenials()
	for reason, denial := range podDenials() {
		examples[reason] = denial.verdict
	}
	declared := findInSource(t, regexp.MustCompile(`Reason = "(\w+)"\s+// \w+ \d+`))
	if len(declared) != len(examples) {
		t.Errorf("%d reasons are declared with a code, but there are %d examples", len(declared), len(examples))
	}
	for _, reason := range declared {
		example := examples[review.Reason(reason)]
		if example == nil {
			t.Errorf("no example triggers %s", reason)
			continue
		}
		got := example()
		if string(got.Reason) != reason {
			t.Errorf("the example for %s gives %s: %s", reason, got.Reason, got.Message)
			continue
		}
		row := fmt.Sprintf("(?m)^\\| `%s` \\| [^|]*<a id=\"%d-%s\">[^|]*[> ]%[2]d[, ]", reason, got.Code, strings.ToLower(reason))
		if !regexp.MustCompile(row).MatchString(page) {
			t.Errorf("%s has no row for %s with the code %d and its anchor", messagesPage, reason, got.Code)
		}
	}
}
