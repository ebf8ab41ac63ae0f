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

// findUnknownValue returns an Omission for the first value that may change what the chart renders, or nil.
// variables are the names of the Flux variables that had no value.
func (c *Chart) findUnknownValue(variables []string, rendered []manifest.Document) error {
	values := maps.Clone(c.values)
	delete(values, "sops") // the metadata of an encrypted values file

	var found error
	visitStrings(values, "", func(key, text string) {
		if found == nil {
			found = c.checkValue(key, text, variables, rendered)
		}
	})
	return found
}

// checkValue returns an Omission if one string value is unknown and may change what the chart renders.
func (c *Chart) checkValue(key, text string, variables []string, rendered []manifest.Document) error {
	hasVariable := slices.ContainsFunc(variables, func(name string) bool { return strings.Contains(text, "${"+name+"}") })
	if hasVariable && c.compares(key) {
		return &check.Omission{
			Cause:  check.MissingVariable,
			Detail: "the chart compares the value " + key + ", which has a variable without a value",
			Fix:    check.VariableFix,
		}
	}
	if !check.IsEncrypted(text) {
		return nil
	}

	// An encrypted string that the chart only prints, such as a password, does not change the objects' structure.
	isString := strings.HasSuffix(text, "type:str]") // SOPS records the type of the plain value
	if isString && isPrinted(text, rendered) && !c.compares(key) {
		return nil
	}
	return &check.Omission{
		Cause:  check.MissingVariable,
		Detail: "the value " + key + " is encrypted, and may change what is rendered",
		Fix:    "run sops decrypt --in-place on the file before the check",
	}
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

// isPrinted reports whether a rendered object contains the text, plain or in base64.
func isPrinted(text string, rendered []manifest.Document) bool {
	encoded := base64.StdEncoding.AppendEncode(nil, []byte(text))
	return slices.ContainsFunc(rendered, func(d manifest.Document) bool {
		return bytes.Contains(d.JSON, []byte(text)) || bytes.Contains(d.JSON, encoded)
	})
}

// compares reports whether a template action has both a comparison and a field or variable named like the key.
// For the key env, {{ if eq .Values.env "prod" }} is such an action. This is a heuristic on the text of the
// templates.
func (c *Chart) compares(key string) bool {
	// MustCompile panics on invalid UTF-8.
	validKey := strings.ToValidUTF8(key, "")
	reference := regexp.MustCompile(`[.$"]` + regexp.QuoteMeta(validKey) + `\b`) // .key, $key or "key
	comparesKey := func(action []byte) bool { return reference.Match(action) && comparison.Match(action) }
	return slices.ContainsFunc(c.templateTexts(), func(text []byte) bool {
		return slices.ContainsFunc(templateAction.FindAll(text, -1), comparesKey)
	})
}
