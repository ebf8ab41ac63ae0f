package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

func TestFailOn_EditsOrReplacesDefault(t *testing.T) {
	t.Parallel()
	for flags, want := range map[string]string{
		"outside":           "outside",
		"pending":           "pending,capacity",
		"denied,unknown":    "denied,unknown,capacity",
		"pending -capacity": "pending",
		"+pending":          "denied,unknown,pending",
		"+outside":          "denied,unknown,outside",
		"-unknown":          "denied",
		"-outside":          "denied,unknown",
		"+outside,-denied":  "unknown,outside",
		"+outside +foreign": "denied,unknown,outside,foreign",
		"-denied,-unknown":  "none",
		"none +outside":     "outside",
	} {
		list := cmdutil.FailOn{"denied", "unknown"}
		for value := range strings.FieldsSeq(flags) {
			if err := list.Set(value); err != nil {
				t.Errorf("%s: %v", flags, err)
			}
		}
		if got := list.String(); got != want {
			t.Errorf("%s: got %s, want %s", flags, got, want)
		}
	}
}

func TestFailOn_RejectsAmbiguousList(t *testing.T) {
	t.Parallel()
	for command, want := range map[string]string{
		"impact --fail-on -Outside,foreign": "put + or - before every value",
		"impact --fail-on denied,+outside":  "put + or - before every value",
		"impact --fail-on -outsid":          `"outsid" is not one of`,
		"audit --fail-on +":                 `"" is not one of`,
		"audit --fail-on -none":             "none cannot be combined",
		"adopt shop --fail-on +outside":     "no default list",
	} {
		code, _, errs := clitest.Invoke(t, "", strings.Fields(command)...)
		if code != 2 || !strings.Contains(errs, want) {
			t.Errorf("%s: got exit status %d, want 2 and %q:\n%s", command, code, want, errs)
		}
	}
}
