package message

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// NamesOrCount lists the first names of total objects. With hideNames, it returns their Count instead.
func NamesOrCount(names []string, total int, hideNames bool, command string) string {
	if hideNames {
		return Count(total, command)
	}
	return bounded.JoinTruncated(names, MaxNamed, total)
}

// Count stands in for the names of total objects that the caller may not learn. command is the affinityctl command
// that lists them.
func Count(total int, command string) string {
	return fmt.Sprintf("%d (for names, run %s)", total, command)
}

// Plural returns a count with its noun, as in "1 node" or "2 nodes".
func Plural(count int, noun string) string {
	if count != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", count, noun)
}
