package output

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Quantities formats resource amounts as canonical quantities.
func Quantities(amounts placement.Amounts) map[string]string {
	all := make(map[string]string, len(amounts))
	for name, quantity := range amounts.List() {
		all[string(name)] = quantity.String()
	}
	return all
}

// FormatQuantities lists quantities sorted by resource name, or returns none if there are none.
func FormatQuantities(quantities map[string]string, none string) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(quantities)) {
		parts = append(parts, name+" "+quantities[name])
	}
	return cmp.Or(strings.Join(parts, ", "), none)
}
