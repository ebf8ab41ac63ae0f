package binaryaffinity_test

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

// invalidValueRow matches a row of the guide: a value, the path of the error, and its text.
var invalidValueRow = regexp.MustCompile("(?m)^\\| `(.*?)` \\| (?:`([^`]+)`)? ?\\| (.+) \\|$")

func TestDocs_InvalidValuesAreRejected(t *testing.T) {
	text, err := os.ReadFile("../../docs/guides/binary-affinity.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(text), "## Invalid values\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := invalidValueRow.FindAllStringSubmatch(section, -1)
	if want := strings.Count(section, "\n|") - 2; len(rows) != want || want < 10 {
		t.Fatalf("parsed %d of %d rows", len(rows), want)
	}
	for _, row := range rows {
		_, errs := binaryaffinity.Parse(row[1], at())
		if len(errs) == 0 {
			t.Errorf("%s is accepted", row[1])
			continue
		}
		if want := at().String() + row[2]; errs[0].Field != want || !strings.Contains(errs[0].Detail, row[3]) {
			t.Errorf("%s is rejected at %s with %q; the guide has %s and %s", row[1], errs[0].Field, errs[0].Detail, want, row[3])
		}
	}
}
