package output

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// Nearest returns the name closest to a misspelled one, or "" if none is close.
func Nearest(name string, names []string) string { return suggest.Closest(name, names, len(name)/2) }

// Meant asks, at the end of an error, whether the nearest name was meant; empty without one.
func Meant(name string, names []string) string {
	best := Nearest(name, names)
	if best == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", best)
}
