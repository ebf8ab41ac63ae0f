package docs_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/review"
)

const messagesPage = "docs/reference/messages.md"

var reasonWithCode = regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (?:<a [^>]*></a>)+\\d")

// Every reason that the page shows with a status code is triggered here. Its row must show the code
// that the server returns, and have the anchor that SARIF output links to.
func TestMessageReference_ShowsTheCodeOfEveryDenial(t *testing.T) {
	page := read(t, messagesPage)
	examples := otherDenials()
	for reason, denial := range podDenials() {
		examples[reason] = denial.verdict
	}
	var declared []string
	for _, row := range reasonWithCode.FindAllStringSubmatch(page, -1) {
		// These two predict a rejection by the API server itself.
		if row[1] != "RuntimeClassRejected" && row[1] != "ExemptionMalformed" {
			declared = append(declared, row[1])
		}
	}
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
