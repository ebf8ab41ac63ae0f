package binary

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file formats the reports of "affinityctl binary" as text.

// print writes the converted value if the report has one. Otherwise it writes the converted objects: as YAML
// documents, or in JSON as one object or a List.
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

// Text formats the report as a sentence and a table.
func (r *FindReport) Text(width int) string { return r.Listing().Text(width) }

// Listing returns one row for each value that still has weights, with the binary value that it becomes.
func (r *FindReport) Listing() output.Listing {
	list := output.Listing{Header: []string{"OBJECT", "TEMPLATE", "VALUE", "BECOMES", "PATH"}, Wide: 1} // PATH needs -o wide
	for _, found := range r.Results {
		group := schema.FromAPIVersionAndKind(found.Object.APIVersion, found.Object.Kind).Group
		list.Rows = append(list.Rows, output.Row{Names: output.Names(group, found.Object.Kind, found.Object.Name), Cells: []string{
			displayName(found.Object), cmp.Or(found.pod, "-"), shortValue(found.Value), shortValue(found.Becomes), found.Path}})
	}

	for _, failure := range r.Unreadable {
		list.Notes = append(list.Notes, fmt.Sprintf("cannot be read: %s: %s", displayName(failure.Object), failure.Message))
	}
	for _, kind := range r.Unlisted {
		list.Notes = append(list.Notes, "not searched: "+kind)
	}

	list.Title = fmt.Sprintf("Weights remain in %d of %s", r.Summary.Weighted, output.Plural(r.Summary.Weighted+r.Summary.Binary, "binary affinity value"))
	list.Empty = "No binary affinity value uses weights"
	if len(list.Notes) > 0 {
		list.Empty = "The search is incomplete, and found no weights"
	}
	end := "."
	if r.Namespace != "" {
		end = " in namespace " + r.Namespace + "; use -A for all namespaces."
	}
	list.Title += end
	list.Empty += end
	return list
}

// displayName formats a reference as "Kind namespace/name".
func displayName(ref placement.Ref) string {
	return output.Title(ref.Kind, ref.Namespace, ref.Name)
}

// shortValue truncates a value for the table. JSON output has the full value.
func shortValue(value string) string { return bounded.Shorten(value, 80) }
