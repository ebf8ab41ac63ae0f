package lineage

import (
	"regexp"
	"slices"
	"strings"
)

// classValues are the top-level keys of a release's values that name a class, deliver it, or hold the
// classes of its tenant.
var classValues = []string{"affinityClass", "_scheduling", "_namespace"}

// unknownValues matches Helm's error for top-level keys that a values schema forbids, in the current
// wording and in that of older versions of Helm 3.
var unknownValues = regexp.MustCompile(`at '': additional properties (.+?) not allowed|\(root\): Additional property (\S+) is not allowed`)

// findRejectedValues returns the classValues that a schema forbids, according to a condition message.
func findRejectedValues(message any) []string {
	text, _ := message.(string)

	var named []string
	for _, match := range unknownValues.FindAllStringSubmatch(text, -1) {
		keys := match[1] + match[2] // one group for each wording; the other is empty
		named = append(named, strings.Split(strings.ReplaceAll(keys, "'", ""), ", ")...)
	}
	if IsClosedSchemaMessage(text) { // this includes a forbidden key below _scheduling
		named = append(named, "_scheduling")
	}

	var rejected []string
	for _, key := range classValues {
		if slices.Contains(named, key) {
			rejected = append(rejected, key)
		}
	}
	return rejected
}
