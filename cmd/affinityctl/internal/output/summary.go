package output

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// Summary is the conclusion about a drain or a maintenance plan: its causes with the most important one first, and the
// notes that a user can act on. Its texts name no flag, so that the web UI can offer a link instead.
type Summary struct {
	Headline string
	Causes   []Cause
	Notes    []Note
}

// Answer returns the Summary with further entries after its causes.
func (s *Summary) Answer(more ...Entry) Answer {
	answer := Answer{Headline: Label{Safe, s.Headline}, Entries: append(MapSlice(s.Causes, Cause.Entry), more...), Notes: s.Notes}
	for i := range answer.Entries {
		if severity := answer.Entries[i].Severity; severity < Harmless {
			answer.Headline.Severity = min(answer.Headline.Severity, severity)
		}
	}
	return answer
}

// Cause is a problem, with the objects that have it.
type Cause struct {
	Severity  Severity
	Reason    string   // a short identifier, such as NoPlace
	Kind      string   // of the objects; empty if the problem concerns no object
	Names     []string // namespace/name
	Problem   string
	Obstacles []Obstacle
	Details   []string
	Fixes     []fix.Fix
	Option    Note // another way to run the command that avoids the problem; optional
}

// Entry words the cause.
func (c Cause) Entry() Entry {
	entry := Entry{Severity: c.Severity, Heading: c.Problem, Obstacles: c.Obstacles, Lines: c.Details, Fixes: c.Fixes, Option: c.Option}
	if c.Kind != "" {
		entry.Heading = ListBetween(c.Kind+" ", c.Names, ": "+c.Problem)
	}
	if namesAll := strings.Contains(entry.Heading, strings.Join(c.Names, ", ")); !namesAll {
		entry.Objects = c.Names
	}
	return entry
}

// Note is a remark, which may recommend an option of the command.
type Note struct {
	Text        string // if Flag is set, it ends with the action that the flag performs
	Flag, Value string
	Detail      string // the reason for a Text without a Flag; optional
}

// String returns the note for the command line.
func (n Note) String() string {
	if n.Detail != "" {
		return n.Text + ": " + n.Detail
	}
	if n.Flag == "" {
		return n.Text
	}
	return strings.TrimSpace(n.Text + " with " + n.Flag + " " + n.Value)
}

// NewNotes converts texts that recommend no option, and drops the repeated ones.
func NewNotes(lists ...[]string) (notes []Note) {
	seen := map[string]bool{}
	for _, text := range slices.Concat(lists...) {
		if !seen[text] {
			seen[text] = true
			notes = append(notes, Note{Text: text})
		}
	}
	return notes
}

// Key is equal for causes that MergeCauses merges. Only the first obstacle counts, and the fixes do not, because
// they name each workload.
func (c *Cause) Key() string {
	obstacle := ""
	if len(c.Obstacles) > 0 {
		obstacle = c.Obstacles[0].Rule
	}
	return fmt.Sprintf("%d %q %q", c.Severity, []string{c.Reason, c.Kind, c.Problem, obstacle, c.Option.String()}, c.Details)
}

// MergeCauses merges the causes that have the same Key.
func MergeCauses(causes []Cause) []Cause {
	return MapSlice(GroupBy(causes, func(c Cause) string { return c.Key() }), mergeSameCause)
}

func mergeSameCause(same []Cause) Cause {
	merged := same[0]
	merged.Names = nil
	seen := map[string]bool{} // a rolling plan can evict a Pod twice
	sameFixes := true
	for _, c := range same {
		for _, name := range c.Names {
			if !seen[name] {
				seen[name] = true
				merged.Names = append(merged.Names, name)
			}
		}
		merged.Obstacles = commonObstacles(merged.Obstacles, c.Obstacles)
		sameFixes = sameFixes && Fix(c.Fixes, "", 0) == Fix(merged.Fixes, "", 0)
	}

	if !sameFixes {
		merged.Details = append(slices.Clone(merged.Details), "The fix is for "+merged.Kind+" "+Some(same[0].Names, 1)+".")
	}
	return merged
}
