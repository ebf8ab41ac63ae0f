// Package output prints the reports of commands as text, JSON or YAML, and shows progress on a
// terminal. It escapes untrusted text.
package output

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// Format is a value of -o.
type Format string

// The formats that every command supports.
const (
	Text Format = "text"
	JSON Format = "json"
	YAML Format = "yaml"
)

// The additional formats of commands whose report is a List.
const (
	Wide Format = "wide"
	Name Format = "name"
)

// Choice is the value of the -o flag. More lists the formats that a command supports in addition to
// text, JSON and YAML.
type Choice struct {
	Format
	More      []Format
	NoHeaders bool      // --no-headers
	Stderr    io.Writer // receives the notes that would disturb a script; optional
}

// Formats returns a Choice with the given additional formats, set to text.
func Formats(more ...Format) Choice { return Choice{Format: Text, More: more} }

// Values returns the supported formats.
func (c *Choice) Values() []string {
	formats := append([]Format{Text, JSON, YAML}, c.More...)
	return MapSlice(formats, func(format Format) string { return string(format) })
}

// Usage returns the help text of the flag.
func (c *Choice) Usage() string {
	names := c.Values()
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " or " + names[last]
}

// Set implements pflag.Value.
func (c *Choice) Set(value string) error {
	if !slices.Contains(c.Values(), value) {
		return fmt.Errorf("must be one of %s", strings.Join(c.Values(), ", "))
	}
	c.Format = Format(value)
	return nil
}

func (c *Choice) String() string { return string(c.Format) }

// Type implements pflag.Value.
func (c *Choice) Type() string { return "format" }

// Report is the result of a command. It is encoded as JSON or YAML, or printed by Text, which wraps
// lines at width unless that is 0.
type Report interface{ Text(width int) string }

// Write prints a report as text, JSON or YAML, or in one of the formats of a List. The command must
// handle any other format itself.
// For text, wide and name, Write first replaces the newlines in the report's strings, in place.
func (c *Choice) Write(w io.Writer, report Report) error {
	isPlainText := c.Format == Text || c.Format == Wide || c.Format == Name
	if !isPlainText {
		return Object(w, c.Format, report)
	}
	removeNewlines(report)

	list, isList := report.(List)
	if !isList {
		if c.Format == Name {
			return errors.New("-o name is not supported for this report")
		}
		return writeText(w, report.Text(Width(w)))
	}

	switch {
	case c.Format == Name || c.NoHeaders:
		return c.writeForScript(w, list.Listing())
	case c.Format == Wide:
		return writeText(w, list.Listing().wideText(Width(w)))
	}
	return writeText(w, report.Text(Width(w)))
}

// writeForScript prints only the rows or the names of a listing. The notes go to standard error.
func (c *Choice) writeForScript(w io.Writer, listing Listing) error {
	if c.Stderr != nil && len(listing.Notes) > 0 {
		if err := writeText(c.Stderr, Notes(listing.Notes, Width(c.Stderr))); err != nil {
			return err
		}
	}

	switch c.Format {
	case Name:
		return writeText(w, listing.names())
	case Wide:
		return writeText(w, listing.bareRows())
	}
	return writeText(w, listing.Narrow().bareRows())
}

func writeText(w io.Writer, text string) error {
	_, err := io.WriteString(w, Colorize(w, Visible(text)))
	return err
}

// Object writes value as JSON or YAML.
func Object(w io.Writer, format Format, value any) error {
	if format == YAML {
		// Encode as JSON first, so that escapingWriter escapes the characters that the YAML parser would reject.
		var written bytes.Buffer
		if err := json.NewEncoder(escapingWriter{&written}).Encode(value); err != nil {
			return err
		}
		text, err := yaml.JSONToYAML(written.Bytes())
		if err == nil {
			_, err = w.Write(text)
		}
		return err
	}

	encoder := json.NewEncoder(escapingWriter{w})
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	return encoder.Encode(value)
}
