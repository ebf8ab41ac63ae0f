package output_test

import (
	"runtime"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

const long = "worker-with-a-very-long-name-0001.eu-central-1.compute.example.internal"

func rows() []output.Row {
	return []output.Row{
		{Cells: []string{long, "True", "a=b:NoSchedule,c=d:NoExecute"}, Note: "a note of some words that is longer than the terminal is wide, so it goes on"},
		{Cells: []string{"b", "False", "-"}},
	}
}

func fit(width int) string { return output.Table(width, []string{"NAME", "READY", "TAINTS"}, rows()) }

func TestTable_KeepsRowsAtAnyWidth(t *testing.T) {
	t.Parallel()
	for _, width := range []int{0, 80, 160} {
		if got := fit(width); !strings.HasPrefix(got, "NAME ") || strings.Count(got, "\n") != 4 {
			t.Errorf("at %d columns:\n%s", width, got)
		}
	}
}

func TestTable_WrapsNotes(t *testing.T) {
	t.Parallel()
	rows := []output.Row{{Cells: []string{"a", "True"}, Note: "a note that is longer than forty columns", Lines: []string{"and its second line, which goes on as well"}}}
	want := `NAME  READY
a     True
  a note that is longer than forty
    columns
  and its second line, which goes on as
    well
`
	if diff := cmp.Diff(want, output.Table(40, []string{"NAME", "READY"}, rows)); diff != "" {
		t.Error(diff)
	}
}

func TestWrap_NeverBreaksWords(t *testing.T) {
	t.Parallel()
	line := "  note: the node " + long + " is not known, nor are one,two,three,four,five,six,seven,eight,nine,ten,eleven,twelve"
	for _, width := range []int{20, 40, 80} {
		got := output.Wrap(line, width, 4)
		joined := strings.Join(strings.Fields(got), "")
		if joined != strings.ReplaceAll(line, " ", "") {
			t.Errorf("at %d columns something is lost or torn:\n%s", width, got)
		}
		for each := range strings.Lines(got) {
			if utf8.RuneCountInString(each) > width+1 && !strings.Contains(each, long) {
				t.Errorf("at %d columns a line is longer: %q", width, each)
			}
		}
		if !strings.Contains(got, long) {
			t.Errorf("at %d columns the name is torn:\n%s", width, got)
		}
	}
}

// An Event's message can be a MiB long.
func TestWrap_AllocatesLinearly(t *testing.T) {
	if testing.Short() {
		t.Skip("counts allocated bytes, which the race detector changes")
	}
	t.Parallel()
	line := strings.Repeat("word ", 4000)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	output.Wrap(line, 80, 2)
	runtime.ReadMemStats(&after)
	if taken := after.TotalAlloc - before.TotalAlloc; taken > 200*uint64(len(line)) {
		t.Errorf("%d bytes for a line of %d", taken, len(line))
	}
}

func TestWrapClauses_BreaksPipedLineOnlyBetweenClauses(t *testing.T) {
	clause := strings.Repeat("word ", 19) + "end" // two of them exceed MaxLine
	for _, tt := range []struct{ name, line, want string }{
		{"a line that fits", clause + "; more", clause + "; more\n"},
		{"two clauses", clause + "; " + clause, clause + ";\n  " + clause + "\n"},
		{"one clause", clause + " " + clause, clause + " " + clause + "\n"},
	} {
		if got := output.WrapClauses(tt.line, 0, 2); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}
