package output

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// DidYouMean returns a "; did you mean ...?" suffix for an error message, or "" if none of the names
// is close to the misspelled one.
func DidYouMean(name string, names []string) string {
	closest := suggest.Closest(name, names, len(name)/2)
	if closest == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", closest)
}
