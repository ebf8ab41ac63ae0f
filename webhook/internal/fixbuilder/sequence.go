package fixbuilder

import (
	"slices"
	"strings"
)

// Sequence joins commands so that each runs after the previous one has succeeded. It returns "" if one
// of them is empty, because a part of a fix may do harm.
func Sequence(commands ...string) string {
	if slices.Contains(commands, "") {
		return ""
	}
	return strings.Join(commands, " && ")
}
