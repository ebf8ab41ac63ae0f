package webhook

import (
	"regexp"

	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file keeps a forced apply from deleting an object whose update we deny. "kubectl apply --force" and Flux's
// force take code 409 or 422 to mean that the object can only be changed by creating it again. Flux concludes the same
// from the phrases "is immutable" and "immutable field"; see IsImmutableError in github.com/fluxcd/pkg/ssa/errors.

// setCodeForUpdate replaces the status code of a verdict if it would make such a tool delete the object.
func setCodeForUpdate(v *verdict.Verdict) { v.Code = verdict.CodeForUpdate(v.Code) }

var (
	isImmutable    = regexp.MustCompile(`is\simmutable`)
	immutableField = regexp.MustCompile(`immutable\sfield`)
)

// breakImmutablePhrases doubles the space in the phrases that Flux looks for. Our own text has neither, but a message
// quotes names and values, as in "Redis immutable-cache". A second space leaves a command in the message valid.
func breakImmutablePhrases(message string) string {
	message = isImmutable.ReplaceAllLiteralString(message, "is  immutable")
	return immutableField.ReplaceAllLiteralString(message, "immutable  field")
}
