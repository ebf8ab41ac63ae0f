package binary

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file formats the reports of "affinityctl binary" as text.

func (r *ConvertReport) print(w io.Writer, format output.Format) error {
	switch {
	case r.Value != nil && format == output.Text:
		_, err := fmt.Fprintln(w, r.Value.Value)
		return err
	case r.Value != nil:
		return output.Object(w, format, r.Value)
	case format != output.JSON:
		return printDocuments(w, r.Objects)
	case len(r.Objects) == 1:
		return output.Object(w, format, r.Objects[0])
	}
	return output.Object(w, format, map[string]any{"apiVersion": "v1", "kind": "List", "items": r.Objects})
}

func printDocuments(w io.Writer, objects []json.RawMessage) error {
	for i, object := range objects {
		if i > 0 {
			fmt.Fprintln(w, "---") // a write error is returned by the next call
		}
		if err := output.Object(w, output.YAML, object); err != nil {
			return err
		}
	}
	return nil
}

// Text formats the report as a table and a summary line.
func (r *FindReport) Text(width int) string {
	var b strings.Builder
	var rows []output.Row
	for _, found := range r.Results {
		rows = append(rows, output.Row{Cells: []string{
			displayName(found.Object), cmp.Or(found.pod, "-"), shortValue(found.Value), shortValue(found.Becomes)}})
	}
	if len(rows) > 0 {
		b.WriteString(output.Table(width, []string{"OBJECT", "TEMPLATE", "VALUE", "BECOMES"}, rows))
	}
	for _, failure := range r.Unreadable {
		fmt.Fprintf(&b, "cannot be read: %s: %s\n", displayName(failure.Object), failure.Message)
	}
	for _, kind := range r.Unlisted {
		b.WriteString(output.Wrap("not searched: "+kind, width, 2))
	}
	fmt.Fprintf(&b, "%d weighted, %d binary, %d unreadable", r.Summary.Weighted, r.Summary.Binary, r.Summary.Unreadable)
	if r.Namespace != "" {
		fmt.Fprintf(&b, " in namespace %s; use -A for all namespaces", r.Namespace)
	}
	return b.String() + "\n"
}

// displayName formats a reference as "Kind namespace/name".
func displayName(ref placement.Ref) string {
	if ref.Namespace == "" {
		return ref.Kind + " " + ref.Name
	}
	return ref.Kind + " " + ref.Namespace + "/" + ref.Name
}

// shortValue truncates a value for the table. JSON output has the full value.
func shortValue(value string) string { return bounded.Shorten(value, 80) }
