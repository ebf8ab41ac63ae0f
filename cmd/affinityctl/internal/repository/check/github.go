package check

import (
	"fmt"
	"io"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file writes check results as GitHub Actions annotations.

// Escaping for the message and the properties of a GitHub Actions workflow command, as documented by
// the Actions toolkit.
var (
	messageEscaper  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	propertyEscaper = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// GitHub writes a GitHub Actions annotation for each finding and for each warning and note about the input.
func GitHub(w io.Writer, report *Report) error {
	var b strings.Builder
	for i := range report.Results {
		if found, ok := findingOf(&report.Results[i]); ok {
			source := found.result.Source
			fmt.Fprintf(&b, "::%s file=%s,line=%d,", found.level(), propertyEscaper.Replace(source.File), max(1, source.Line))
			if source.End > 0 {
				fmt.Fprintf(&b, "endLine=%d,", source.End)
			}
			fmt.Fprintf(&b, "title=%s::%s\n", propertyEscaper.Replace(found.ruleID()), messageEscaper.Replace(found.text))
		}
	}

	for _, warning := range report.Warnings {
		fmt.Fprintf(&b, "::warning::%s\n", messageEscaper.Replace(warning))
	}
	for _, note := range report.Notes {
		fmt.Fprintf(&b, "::notice::%s\n", messageEscaper.Replace(note))
	}

	_, err := io.WriteString(w, output.Visible(b.String()))
	return err
}
