package fix

import (
	"slices"
	"strings"
)

// This file builds commands that contain JSON, or that have several steps.

// PatchCommand returns the command that applies a JSON merge patch to the object, or "" if that would
// not be safe to paste.
func (o Object) PatchCommand(patch string) string {
	command := o.Kubectl("patch")
	if command == "" || !isQuotable(patch) {
		return ""
	}
	return command + " --type=merge -p '" + patch + "'"
}

// CreateCommand returns the command that creates an object from its JSON, or "" if that would not be
// safe to paste.
func CreateCommand(object string) string {
	if !isQuotable(object) {
		return ""
	}
	return "echo '" + object + "' | kubectl create -f -"
}

// maxQuotedLength keeps a command within the line length of a terminal's input.
const maxQuotedLength = 3000

// isQuotable reports whether every shell takes the text literally between single quotes.
func isQuotable(text string) bool {
	return text != "" && len(text) <= maxQuotedLength && !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' || r == '\'' || r == '\\' })
}

// Sequence joins commands so that each runs after the previous one has succeeded. It returns "" if one
// of them is empty, because a part of a fix may do harm.
func Sequence(commands ...string) string {
	if slices.Contains(commands, "") {
		return ""
	}
	return strings.Join(commands, " && ")
}
