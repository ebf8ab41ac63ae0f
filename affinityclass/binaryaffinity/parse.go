package binaryaffinity

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage/typo"
)

// This file parses the value of the binary affinity annotation, with which a Pod requires or
// prefers a node with, or without, Pods that have certain tags.
// The value is a JSON object in one of two syntaxes:
//
//	binary    {"require_with_tag": ["db"], "prefer_without_tag": ["batch"]}
//	weighted  {"db": 10, "batch": -5}, which is deprecated (parse_weighted.go)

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

// Of parses the binary affinity value in a Pod's annotations. A missing annotation yields the empty value. An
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

	weighted := len(members) > 0 && !slices.ContainsFunc(members, member.isKeyword)
	parse := parseBinary
	if weighted {
		parse = parseWeighted
	}

	value, parseErrs := parse(members, at)
	errs := append(findDuplicateKeys(members, at), parseErrs...)
	if len(errs) > 0 {
		return Parsed{}, errs[:min(len(errs), maxErrors)]
	}
	return Parsed{Value: value.normalize(), Weighted: weighted}, nil
}

func findDuplicateKeys(members []member, at *field.Path) (errs field.ErrorList) {
	seen := map[string]bool{}
	for _, m := range members {
		if seen[m.name] {
			errs = append(errs, field.Invalid(m.path(at), truncate(m.name), "duplicate key"))
		}
		seen[m.name] = true
	}
	return errs
}

func tooManyTagsError(at *field.Path, count int) *field.Error {
	return field.Invalid(at, fmt.Sprintf("%d tags", count), fmt.Sprintf("may not list more than %d tags in total", MaxTags))
}

// member is one key of the JSON object with its unparsed value.
type member struct {
	name string
	raw  jsontext.Value
}

func (m member) isKeyword() bool { return slices.Contains(Words(), Word(m.name)) }

func (m member) path(at *field.Path) *field.Path {
	if m.isKeyword() {
		return at.Child(m.name)
	}
	return at.Key(truncate(m.name))
}

// describeKind names the JSON type of raw for an error message.
func describeKind(raw jsontext.Value) string {
	switch raw.Kind() {
	case 'n':
		return "null"
	case 't', 'f':
		return "a boolean"
	case '"':
		return "a string"
	case '0':
		return "a number"
	case '{':
		return "an object"
	case '[':
		return "a list"
	}
	return "not JSON"
}

// readObject splits a JSON object into its members, keeping their order and any duplicate keys.
func readObject(text string, at *field.Path) ([]member, *field.Error) {
	if text == "" {
		return nil, field.Invalid(at, "", "must be a JSON object but is empty; remove the annotation if the Pod needs no binary affinity")
	}

	decoder := jsontext.NewDecoder(bytes.NewBufferString(text), jsontext.AllowDuplicateNames(true))
	if kind := decoder.PeekKind(); kind != '{' {
		raw, err := decoder.ReadValue()
		if err != nil {
			return nil, invalidJSONError(at)
		}
		return nil, field.Invalid(at, truncate(string(raw)), "must be a JSON object, not "+describeKind(raw))
	}
	members, err := readMembers(decoder, at)
	if err != nil {
		return nil, err
	}

	if rest := strings.TrimLeft(text[decoder.InputOffset():], " \t\r\n"); rest != "" {
		return nil, field.Invalid(at, truncate(rest), "nothing may follow the JSON object")
	}
	return members, nil
}

func readMembers(decoder *jsontext.Decoder, at *field.Path) (members []member, bad *field.Error) {
	if _, err := decoder.ReadToken(); err != nil { // the opening brace
		return nil, invalidJSONError(at)
	}
	for decoder.PeekKind() != '}' {
		name, err := decoder.ReadToken()
		if err != nil || name.Kind() != '"' {
			return nil, invalidJSONError(at)
		}

		m := member{name: name.String()} // the next read invalidates the token, and likewise raw below
		raw, err := decoder.ReadValue()
		if err != nil {
			return nil, invalidJSONError(m.path(at))
		}
		m.raw = raw.Clone()
		members = append(members, m)
	}

	if _, err := decoder.ReadToken(); err != nil { // the closing brace
		return nil, invalidJSONError(at)
	}
	return members, nil
}

func invalidJSONError(at *field.Path) *field.Error {
	return &field.Error{Type: field.ErrorTypeInvalid, Field: at.String(), BadValue: field.OmitValueType{}, Detail: "is not JSON"}
}

// truncate shortens untrusted input to 64 bytes for use in a message.
func truncate(written string) string { return bounded.Shorten(written, 64) }

// parseBinary parses a value written with the four keywords. Any other key is an error.
func parseBinary(members []member, at *field.Path) (value Value, errs field.ErrorList) {
	for _, m := range members {
		if !m.isKeyword() {
			errs = append(errs, unknownKeyError(m, at))
			continue
		}
		tags, bad := parseTags(m, at)
		errs = append(errs, bad...)
		*value.list(Word(m.name)) = tags
	}

	if len(errs) > 0 {
		return value, errs
	}

	// Look for contradictions before normalize sorts the lists, because the errors cite the indexes as written.
	// Count the tags afterwards, so that a repeated tag counts once.
	errs = findContradictions(value, at)
	value = value.normalize()
	count := len(value.RequireWith) + len(value.RequireWithout) + len(value.PreferWith) + len(value.PreferWithout)
	if count > MaxTags {
		errs = append(errs, tooManyTagsError(at, count))
	}
	return value, errs
}

func unknownKeyError(m member, at *field.Path) *field.Error {
	if word := suggestWord(m); word != "" {
		return field.Invalid(m.path(at), truncate(m.name), `is not a binary affinity keyword; did you mean "`+string(word)+`"?`)
	}
	return field.Invalid(m.path(at), truncate(m.name), "weights and binary affinity keywords cannot be mixed")
}

func parseTags(m member, at *field.Path) (tags []string, errs field.ErrorList) {
	if m.raw.Kind() != '[' {
		return nil, field.ErrorList{field.Invalid(m.path(at), truncate(string(m.raw)), "must be a list of tags, not "+describeKind(m.raw))}
	}
	var list []jsontext.Value
	if err := json.Unmarshal(m.raw, &list, jsontext.AllowDuplicateNames(true)); err != nil {
		return nil, field.ErrorList{invalidJSONError(m.path(at))}
	}

	for i, raw := range list {
		tag, bad := parseTag(raw, m.path(at).Index(i))
		if bad != nil {
			errs = append(errs, bad)
			continue
		}
		tags = append(tags, tag)
	}
	return tags, errs
}

func parseTag(raw jsontext.Value, at *field.Path) (string, *field.Error) {
	if raw.Kind() != '"' {
		return "", field.Invalid(at, truncate(string(raw)), "must be a tag, is "+describeKind(raw))
	}
	text, err := jsontext.AppendUnquote(nil, raw)
	if err != nil {
		return "", invalidJSONError(at)
	}
	if problems := validateTag(string(text)); len(problems) > 0 {
		return "", field.Invalid(at, truncate(string(text)), "is not a tag: "+strings.Join(problems, "; "))
	}
	return string(text), nil
}

// findContradictions reports tags that are both required and forbidden, which no node can satisfy.
func findContradictions(value Value, at *field.Path) (errs field.ErrorList) {
	for i, tag := range value.RequireWithout {
		if slices.Contains(value.RequireWith, tag) {
			errs = append(errs, field.Invalid(at.Child(string(RequireWithout)).Index(i), tag, "the tag is in both require_with_tag and require_without_tag"))
		}
	}
	return errs
}

// maxTypos is the largest edit distance at which a key counts as a misspelled keyword.
const maxTypos = 3

// suggestWord returns the keyword that a member's name was probably meant to be, or "". If the
// member's value is a list, it cannot be a weight, so a matching "require" or "prefer" prefix is
// enough.
func suggestWord(m member) Word {
	name := strings.ToLower(strings.ReplaceAll(m.name, "-", "_"))

	// RequireWithout is the longest keyword. A name that exceeds its length by more than maxTypos cannot match.
	if len(name) <= len(RequireWithout)+maxTypos {
		if word := typo.Closest(name, Words(), maxTypos); word != "" {
			return word
		}
	}

	if m.raw.Kind() != '[' || len(name) > maxTagLength {
		return ""
	}
	for _, verb := range []string{"require", "prefer"} {
		if strings.HasPrefix(name, verb) {
			sameVerb := slices.DeleteFunc(Words(), func(w Word) bool { return !strings.HasPrefix(string(w), verb) })
			const anyDistance = maxTagLength // no name or keyword is longer, so no edit distance is larger
			return typo.Closest(name, sameVerb, anyDistance)
		}
	}
	return ""
}

// maxTagLength is the length limit of a tag. Longer names get no suggestion.
const maxTagLength = 63
