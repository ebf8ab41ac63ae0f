package check

import (
	"fmt"
	"io"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// What a workflow command of GitHub Actions escapes: in its message, and in a property, by the
// documentation of its toolkit.
var (
	inMessage  = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A")
	inProperty = strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A", ":", "%3A", ",", "%2C")
)

// GitHub writes a workflow command for each violation, which GitHub Actions shows beside the
// lines it stands in, and one for each field that was read past.
func GitHub(w io.Writer, report *Report) error {
	var b strings.Builder
	for i := range report.Results {
		for _, found := range remarks(&report.Results[i]) {
			level, source := "error", found.result.Source
			if found.result.passes() {
				level = "warning"
			}
			fmt.Fprintf(&b, "::%s file=%s,line=%d,", level, inProperty.Replace(source.File), max(1, source.Line))
			if source.End > 0 {
				fmt.Fprintf(&b, "endLine=%d,", source.End)
			}
			fmt.Fprintf(&b, "title=%s::%s\n", inProperty.Replace(found.rule()), inMessage.Replace(found.text))
		}
	}
	for _, warning := range report.Warnings {
		fmt.Fprintf(&b, "::warning::%s\n", inMessage.Replace(warning))
	}
	_, err := io.WriteString(w, output.Visible(b.String()))
	return err
}
