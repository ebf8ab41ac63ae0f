package output

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/fix"
)

func TestFix_GivesEachWayAndLongStepItsLine(t *testing.T) {
	long := strings.Repeat("x", MaxLine-20)
	fixes := []fix.Fix{
		{Kind: fix.ChooseClass, Actor: fix.User, Text: long + "; then delete the Pending Pods", Command: "kubectl annotate"},
		{Kind: fix.MoveData, Actor: fix.User, Text: "move the data"},
		{Kind: fix.GrantClass, Actor: fix.Admin, Text: "grant the class; then wait", Command: "kubectl patch"},
	}

	want := "  fix: " + long + ";\n       then delete the Pending Pods\n  or: as an admin, grant the class; then wait\n"
	if got := Fix(fixes, "  ", 0); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
