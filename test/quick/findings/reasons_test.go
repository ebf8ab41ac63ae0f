package findings_test

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// literalReason matches a string literal as the reason of a finding.
var literalReason = regexp.MustCompile(`(?:[rR]eason\w*(?::| :?=)|(?:[fF]inding|failedCheck)\((?:[^(),]+,){1,2}) +"[A-Z]\w+"`)

// make generate finds a reason only if it is a constant in one of these files.
func TestChecks_ReasonsAreConstants(t *testing.T) {
	for _, declarations := range []string{"webhook/checks/reasons.go", "cmd/affinityctl/internal/cmd/status/reasons.go"} {
		files, err := filepath.Glob(filepath.Join("../../..", filepath.Dir(declarations), "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("found no files beside %s: %v", declarations, err)
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, declarations) {
				continue
			}
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, literal := range literalReason.FindAll(source, -1) {
				t.Errorf("%s: %s: declare the reason in %s", file, literal, declarations)
			}
		}
	}
}
