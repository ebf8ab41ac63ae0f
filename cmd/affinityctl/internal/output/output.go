// Package output writes what a verb found: text for people, JSON and YAML for programs, and
// how far a long answer is for a terminal that waits. It decides nothing.
package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// Format is a value of -o.
type Format string

// The formats every verb has.
const (
	Text Format = "text"
	JSON Format = "json"
	YAML Format = "yaml"
)

// Choice is the flag -o: a format of every verb, or one of those that a verb has beyond them.
type Choice struct {
	Format
	More []Format
}

// Formats is the choice of a verb that has more than the formats of all; text to begin with.
func Formats(more ...Format) Choice { return Choice{Text, more} }

// Values are the formats to choose from.
func (c *Choice) Values() []string {
	var names []string
	for _, format := range append([]Format{Text, JSON, YAML}, c.More...) {
		names = append(names, string(format))
	}
	return names
}

// Usage lists them for the help.
func (c *Choice) Usage() string {
	names := c.Values()
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// Set makes Choice a flag.
func (c *Choice) Set(value string) error {
	if !slices.Contains(c.Values(), value) {
		return fmt.Errorf("must be one of %s", strings.Join(c.Values(), ", "))
	}
	c.Format = Format(value)
	return nil
}

func (c *Choice) String() string { return string(c.Format) }

// Type is shown in the help.
func (c *Choice) Type() string { return "format" }

// Report is an answer: a value for programs, and text for people, whose lines are broken at a
// width if that is not 0.
type Report interface{ Text(width int) string }

// Write writes a report in the format chosen, if it is one of those of every verb.
func (c *Choice) Write(w io.Writer, report Report) error {
	if c.Format == Text {
		unbreak(reflect.ValueOf(report))
		_, err := io.WriteString(w, Visible(report.Text(Width(w))))
		return err
	}
	return Object(w, c.Format, report)
}

// Object writes value as JSON or YAML.
func Object(w io.Writer, format Format, value any) error {
	if format == YAML {
		var written bytes.Buffer
		if err := json.NewEncoder(escaping{&written}).Encode(value); err != nil {
			return err
		}
		text, err := yaml.JSONToYAML(written.Bytes())
		if err == nil {
			_, err = w.Write(text)
		}
		return err
	}
	encoder := json.NewEncoder(escaping{w})
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}
