package preview

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// This file writes the preview for a user who cannot be verified. It has scores, but no names.

// previewCommand shows the whole preview, with the user's own permissions.
const previewCommand = "affinityctl preview -f FILE"

// scores returns the counts, and the two best scores of the first new Pod with their terms. It leaves out why
// nodes were dropped, because those reasons quote taints, volumes and other Pods.
func (d *previewPods) scores(previews []*placement.Preview) []string {
	lines := []string{d.summary(previews)}

	// No node wins if the Pod fits nowhere, has another scheduler, or runs on every candidate.
	first := previews[slices.IndexFunc(previews, isNew)]
	if first.Winner != "" && !d.perNode {
		best := "best node: "
		if first.Tied > 1 {
			best = fmt.Sprintf("best %d nodes: ", first.Tied)
		}
		lines = append(lines, best+describeTerms(first.Candidates[0]))

		if first.Tied < len(first.Candidates) {
			lines = append(lines, "next node: "+describeTerms(first.Candidates[first.Tied]))
		}
	}

	return append(lines, "for node names and reasons, run "+previewCommand)
}

// describeTerms formats a candidate's score with the terms that are not zero. With preferred binary affinity it adds
// the number of wanted neighbours minus unwanted ones.
func describeTerms(c placement.Candidate) string {
	text := fmt.Sprintf("score %d", c.Score)
	if c.Affinity != nil {
		text = fmt.Sprintf("neighbours %+d, %s", c.Tier, text)
	}

	var terms []string
	for _, term := range c.Terms {
		if term.Value != 0 {
			terms = append(terms, fmt.Sprintf("%s %d", term.Name, term.Value))
		}
	}
	if len(terms) == 0 {
		return text
	}
	return text + " (" + strings.Join(terms, ", ") + ")"
}
