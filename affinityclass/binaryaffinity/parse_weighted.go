package binaryaffinity

import (
	"strings"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// This file parses the deprecated syntax of the binary affinity annotation, which maps Pod tags to
// numeric weights.

// sign is the part of a weight that conversion keeps. The magnitude is dropped because it was
// multiplied by a number of neighbours that the author could not predict.
type sign int

const (
	negative sign = iota - 1
	zero
	positive
)

// parseWeighted parses the deprecated syntax, an object that maps tags to weights.
func parseWeighted(members []member, at *field.Path) (value Value, errs field.ErrorList) {
	for _, m := range members {
		weight, bad := parseWeight(m, at)
		if bad != nil {
			errs = append(errs, bad)
			continue
		}
		if problems := validateTag(m.name); len(problems) > 0 {
			errs = append(errs, field.Invalid(m.path(at), truncate(m.name), "is not a tag: "+strings.Join(problems, "; ")))
			continue
		}

		switch weight {
		case positive:
			value.PreferWith = append(value.PreferWith, m.name)
		case negative:
			value.PreferWithout = append(value.PreferWithout, m.name)
		case zero:
		}
	}

	if len(members) > MaxTags {
		errs = append(errs, tooManyTagsError(at, len(members)))
	}
	return value, errs
}

// parseWeight returns the sign of a weight, which is an integer written as a JSON number or string.
func parseWeight(m member, at *field.Path) (sign, *field.Error) {
	switch m.raw.Kind() {
	case '0': // a number
		if literal := string(m.raw); isInteger(literal) {
			return signOf(literal), nil
		}
		return zero, field.Invalid(m.path(at), truncate(string(m.raw)), "a weight must be an integer without a fraction or an exponent")
	case '"':
		if text, err := jsontext.AppendUnquote(nil, m.raw); err == nil && isInteger(string(text)) {
			return signOf(string(text)), nil
		}
		return zero, field.Invalid(m.path(at), truncate(string(m.raw)), "a weight written as a string must be digits, with or without a minus")
	case '[': // a list of tags suggests a misspelled keyword
		if word := suggestWord(m); word != "" {
			return zero, field.Invalid(m.path(at), truncate(m.name), `is not a binary affinity keyword; did you mean "`+string(word)+`"?`)
		}
	}
	return zero, field.Invalid(m.path(at), truncate(string(m.raw)), "a weight must be an integer, not "+describeKind(m.raw))
}

// isInteger reports whether text matches -?[0-9]+, with any number of digits.
func isInteger(text string) bool {
	digits := strings.TrimPrefix(text, "-")
	return digits != "" && strings.Trim(digits, "0123456789") == ""
}

// signOf returns the sign of a decimal integer. "-0" is zero.
func signOf(integer string) sign {
	digits := strings.TrimPrefix(integer, "-")
	switch {
	case strings.Trim(digits, "0") == "":
		return zero
	case digits != integer:
		return negative
	}
	return positive
}
