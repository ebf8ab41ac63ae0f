package chart

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file detects a chart whose values schema rejects the values that carry the AffinityClass. The usual cause is
// a closed schema: one with "additionalProperties": false, which allows no keys beyond those that it lists.

// closedSchemaError means that the values schema rejected the delivered class.
type closedSchemaError struct {
	chart *Chart
	err   error
}

func (c *closedSchemaError) Error() string { return c.err.Error() }

// schemaRejectsClass reports whether the user's values pass the schema but the values with the class
// do not.
func (c *Chart) schemaRejectsClass() bool {
	// Each attempt works on copies, because renderValues changes both the Chart and the loaded chart.
	loaded, err := c.options.loadChart()
	hasRelease := c.userValues != nil // without a HelmRelease, no class was added to the values
	if err != nil || !hasRelease {
		return false
	}
	withoutClass := *c
	withoutClass.values = c.userValues
	if _, err := withoutClass.renderValues(loaded); err != nil {
		return false
	}

	// The user's values pass. Load the chart again, and try the values with the class.
	loaded, err = c.options.loadChart()
	if err != nil {
		return true // the caller has already failed to render those values
	}
	withClass := *c
	_, err = withClass.renderValues(loaded)
	return err != nil
}

// schemaViolation matches a line of Helm's error that names one violation.
var schemaViolation = regexp.MustCompile(`(?m)^\s*- at .*$`)

// result returns the denial of the release, which points at the schema.
func (c *closedSchemaError) result(release *manifest.Document) check.Result {
	file, line := c.chart.schemaLine()
	violation := strings.TrimPrefix(strings.TrimSpace(schemaViolation.FindString(c.err.Error())), "- ")

	result := check.Result{
		Object:     inventory.Object{APIVersion: release.APIVersion, Kind: release.Object.Kind, Namespace: release.Object.Namespace, Name: release.Object.Name},
		Verdict:    review.Denied,
		Reason:     diagnose.ReasonSchemaClosed,
		Violations: []affinityclass.Violation{},
		Source:     check.Source{File: file, Document: 1, Line: line, End: line},
		Problem:    fmt.Sprintf("the chart's values schema %s rejects the class (%s), so the release cannot be installed", file, violation),
	}
	result.PreferFix(fmt.Sprintf("set the annotation %s to the form that affinityctl deliver --chart %s suggests", delivery.FormAnnotation, output.ShellWords(c.chart.options.Dir)))
	return result
}

// schemaLine returns the position of the schema's first "additionalProperties": false, or line 1 if it finds none.
func (c *Chart) schemaLine() (file string, line int) {
	file = filepath.Join(c.options.Dir, "values.schema.json")
	text, err := os.ReadFile(file)
	if err != nil {
		return file, 1 // the chart is an archive
	}
	before, _, found := strings.Cut(string(text), `"additionalProperties": false`)
	if !found {
		return file, 1
	}
	return file, 1 + strings.Count(before, "\n")
}
