package conclusion

import "github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"

// Explain returns the cause and the fixes to print below the first row of a table that has one row for each Point, in
// the order of the group. The other rows then need no explanation.
func (g Group) Explain() output.Row {
	if len(g) == 1 {
		return output.Row{Note: g[0].Problem, Fixes: g[0].Fixes}
	}

	others := "The same holds for the next " + output.Plural(len(g)-1, "row")
	if len(g) == 2 {
		others = "The same holds for the next row"
	}
	return output.Row{Note: g.Problem(), Members: g.Members(), More: []output.Row{{Note: others + "."}}}
}
