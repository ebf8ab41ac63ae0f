package chart

import (
	"bytes"
	"encoding/base64"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file finds the values that are not known until deployment, and may change what a chart renders.

var (
	templateAction = regexp.MustCompile(`(?s)\{\{.*?\}\}`)
	comparison     = regexp.MustCompile(`\b(eq|ne|lt|le|gt|ge|has|hasPrefix|hasSuffix|contains|regexMatch|semverCompare)\s`)
)

// findUnknownValue returns an Omission for an encrypted value, unless it is a string that the chart prints
// and does not compare. It also returns one if the chart compares a value that has one of the variables.
func (c *Chart) findUnknownValue(variables []string, rendered []manifest.Document) (found error) {
	values := maps.Clone(c.values)
	delete(values, "sops") // the metadata of an encrypted values file
	visitStrings(values, "", func(key, text string) {
		hasVariable := slices.ContainsFunc(variables, func(name string) bool { return strings.Contains(text, "${"+name+"}") })
		switch {
		case found != nil:
		case hasVariable && c.compares(key):
			found = &check.Omission{Cause: check.MissingVariable, Detail: "the chart compares the value " + key + ", which has a variable without a value", Fix: check.VariableFix}
		case check.IsEncrypted(text) && (!strings.HasSuffix(text, "type:str]") || !isPrinted(text, rendered) || c.compares(key)):
			found = &check.Omission{
				Cause: check.MissingVariable, Detail: "the value " + key + " is encrypted, and may change what is rendered",
				Fix: "run sops decrypt --in-place on the file before the check",
			}
		}
	})
	return found
}

// visitStrings calls visit for each string in a value, with the nearest key above it.
func visitStrings(value any, key string, visit func(key, text string)) {
	switch value := value.(type) {
	case map[string]any:
		for _, name := range slices.Sorted(maps.Keys(value)) {
			visitStrings(value[name], name, visit)
		}
	case []any:
		for _, element := range value {
			visitStrings(element, key, visit)
		}
	case string:
		visit(key, value)
	}
}

func isPrinted(text string, rendered []manifest.Document) bool {
	encoded := base64.StdEncoding.AppendEncode(nil, []byte(text))
	return slices.ContainsFunc(rendered, func(d manifest.Document) bool {
		return bytes.Contains(d.JSON, []byte(text)) || bytes.Contains(d.JSON, encoded)
	})
}

// compares reports whether a template action has both a comparison and a field or variable named like the key.
func (c *Chart) compares(key string) bool {
	reference := regexp.MustCompile(`[.$"]` + regexp.QuoteMeta(strings.ToValidUTF8(key, "")) + `\b`)
	return slices.ContainsFunc(c.templateTexts(), func(text []byte) bool {
		return slices.ContainsFunc(templateAction.FindAll(text, -1), func(action []byte) bool { return reference.Match(action) && comparison.Match(action) })
	})
}
