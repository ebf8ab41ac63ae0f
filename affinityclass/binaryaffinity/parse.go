package binaryaffinity

import (
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/util/validation/field"
)

// Size limits of a value. A tag counts once for each keyword that lists it, and a tag with weight
// zero counts too.
const (
	MaxBytes = 16 << 10
	MaxTags  = 64
)

// maxErrors limits the errors reported for one value.
const maxErrors = 8

// Parsed is a value together with the syntax it was written in.
type Parsed struct {
	Value Value
	// Weighted is true if the value used the deprecated syntax with weights. Value then holds the
	// converted form.
	Weighted bool
}

// Path returns the field path of the annotation within the Pod or Pod template at pod. Pass nil for
// a top-level Pod.
func Path(pod *field.Path) *field.Path {
	return pod.Child("metadata", "annotations").Key(Annotation)
}

// Of parses the value in a Pod's annotations. A missing annotation yields the empty value. An
// annotation that is present but empty is an error.
func Of(annotations map[string]string, at *field.Path) (Parsed, field.ErrorList) {
	text, found := annotations[Annotation]
	if !found {
		return Parsed{}, nil
	}
	return Parse(text, at)
}

// Parse parses a value and reports errors at the given path. If there are errors, it returns the
// first few and a zero value.
//
// An object that contains any of the four keywords uses the binary syntax and may contain no other
// key. Any other non-empty object uses the weighted syntax.
func Parse(text string, at *field.Path) (Parsed, field.ErrorList) {
	if len(text) > MaxBytes {
		return Parsed{}, field.ErrorList{field.Invalid(at, fmt.Sprintf("%d bytes", len(text)),
			fmt.Sprintf("may not be larger than %d bytes", MaxBytes))}
	}
	members, err := readObject(text, at)
	if err != nil {
		return Parsed{}, field.ErrorList{err}
	}
	parse, weighted := parseBinary, false
	if len(members) > 0 && !slices.ContainsFunc(members, member.isKeyword) {
		parse, weighted = parseWeighted, true
	}
	value, errs := parse(members, at)
	errs = append(findDuplicateKeys(members, at), errs...)
	if len(errs) > 0 {
		return Parsed{}, errs[:min(len(errs), maxErrors)]
	}
	return Parsed{Value: value.normalize(), Weighted: weighted}, nil
}

func findDuplicateKeys(members []member, at *field.Path) (errs field.ErrorList) {
	seen := map[string]bool{}
	for _, m := range members {
		if seen[m.name] {
			errs = append(errs, field.Invalid(m.path(at), truncate(m.name), "the key stands in the object twice"))
		}
		seen[m.name] = true
	}
	return errs
}

func tooManyTagsError(at *field.Path, count int) *field.Error {
	return field.Invalid(at, fmt.Sprintf("%d tags", count), fmt.Sprintf("may not name more than %d tags in all", MaxTags))
}
