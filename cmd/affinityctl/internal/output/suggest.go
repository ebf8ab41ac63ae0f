package output

import (
	"fmt"

	"github.com/cozystack/affinityclass/lineage/typo"
)

// DidYouMean returns a "; did you mean ...?" suffix for an error message, or "" if none of the names
// is close to the misspelled one.
func DidYouMean(name string, names []string) string {
	return suggestion(typo.Closest(name, names, len(name)/2))
}

// DidYouMeanClass is like DidYouMean, with the stricter rule for the names of classes.
func DidYouMeanClass(name string, classes []string) string {
	return suggestion(typo.NearestClass(name, classes))
}

func suggestion(closest string) string {
	if closest == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", closest)
}
