package cases_test

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// widening matches the text of a fix that widens access, so that a fix with the wrong kind is found too.
var widening = regexp.MustCompile(`add .* to spec.exclusive.namespaces|allow (the |a )?class|whether to add|add a class to|create an AffinityExemption|to the chart value excludedNamespaces|opt the namespace out|must serve those nodes`)

// fixLine matches the first fix in a text report, with the lines onto which it is wrapped.
var fixLine = regexp.MustCompile(`(?m)^ *fix: (.*(?:\n {7,}\S.*)*)`)

// wideningFirstFixes describes each first fix that widens access, in a report in JSON or as text.
func wideningFirstFixes(report string) (found []string) {
	var decoded any
	if json.Unmarshal([]byte(report), &decoded) == nil {
		for _, f := range firstFixes(decoded) {
			if fix.Widens(f) || widening.MatchString(f.Text) {
				found = append(found, fmt.Sprintf("a first fix of kind %s widens access: %s", f.Kind, f.Text))
			}
		}
		return found
	}

	for _, match := range fixLine.FindAllStringSubmatch(report, -1) {
		firstWay, _, _ := strings.Cut(strings.Join(strings.Fields(match[1]), " "), "; or")
		if widening.MatchString(firstWay) {
			found = append(found, "a first fix widens access: "+firstWay)
		}
	}
	return found
}

// firstFixes returns the first fix of every list of fixes in a decoded report.
func firstFixes(value any) (all []fix.Fix) {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			all = append(all, firstFixes(element)...)
		}
	case map[string]any:
		if fixes, _ := value["fixes"].([]any); len(fixes) > 0 {
			var first fix.Fix
			if text, err := json.Marshal(fixes[0]); err == nil && json.Unmarshal(text, &first) == nil {
				all = append(all, first)
			}
		}
		for _, field := range value {
			all = append(all, firstFixes(field)...)
		}
	}
	return all
}

func TestWideningFirstFixes_ReadsBothFormats(t *testing.T) {
	for report, want := range map[string]int{
		`{"items":[{"fixes":[{"kind":"GrantClass"}]},{"fixes":[{"kind":"Correct","text":"allow the class"}]}]}`: 2,
		`{"fixes":[{"kind":"ChooseClass"},{"kind":"GrantClass"}]}`:                                              0,
		"  fix: as an admin, add shop\n       to spec.exclusive.namespaces of gpu\n":                            1,
		"  fix: name another class; or, as an admin, add shop to spec.exclusive.namespaces of gpu\n":            0,
	} {
		if got := wideningFirstFixes(report); len(got) != want {
			t.Errorf("got %q, want %d for %s", got, want, report)
		}
	}
}
