package ui

import (
	"cmp"
	"iter"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file reads the manifest that a user has submitted.

// manifestName replaces "standard input" in messages about the manifest.
const manifestName = "the manifest"

func readManifest(text string) iter.Seq2[manifest.Document, error] {
	return manifest.NewReader(manifestName, strings.NewReader(text), manifest.SplitConcatenated()).All()
}

// describeManifest names the first objects of a manifest. Call it only after a command has accepted the manifest,
// because it does not apply checkInputLimits.
func describeManifest(text string) string {
	var names []string
	for d, err := range readManifest(text) {
		if err != nil {
			break
		}
		names = append(names, strings.TrimSpace(d.Object.Kind+" "+d.Object.Name))
	}

	const maxNames = 5
	return cmp.Or(output.Some(names, maxNames), manifestName)
}
