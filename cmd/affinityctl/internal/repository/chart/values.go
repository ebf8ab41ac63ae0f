package chart

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// readValues merges the values files in order and then applies the --set values, as helm does.
func readValues(paths, set []string) (map[string]any, error) {
	values := map[string]any{}
	for _, file := range paths {
		text, err := files.ReadText(file)
		if err != nil {
			return nil, err
		}
		more, err := loader.LoadValues(bytes.NewReader(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		values = loader.MergeMaps(values, more)
	}

	for _, one := range set {
		if err := strvals.ParseInto(one, values); err != nil {
			return nil, fmt.Errorf("--set %s: %w", one, err)
		}
	}
	return values, nil
}

// cloneValues copies the nested maps of values, because Helm modifies its input.
func cloneValues(values map[string]any) map[string]any {
	copied := make(map[string]any, len(values))
	for key, value := range values {
		if below, ok := value.(map[string]any); ok {
			value = cloneValues(below)
		}
		copied[key] = value
	}
	return copied
}

// valuesReference is an element of spec.valuesFrom.
type valuesReference struct {
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	ValuesKey  string `json:"valuesKey"`
	TargetPath string `json:"targetPath"`
	Optional   bool   `json:"optional"`
	Literal    bool   `json:"literal"`
}

// platformSecret is the Secret in each namespace in which Cozystack stores values for its charts.
const platformSecret = "cozystack-values"

// PlatformValues reads the platform's values from the files or, without files, from the namespace's
// cozystack-values Secret. It returns nil if there are none.
func (l *Lookup) PlatformValues(paths []string, namespace string) (map[string]any, error) {
	if len(paths) > 0 {
		return readValues(paths, nil)
	}

	text, found, err := l.readValuesSource(&valuesReference{Kind: "Secret", Name: platformSecret}, namespace)
	if err != nil || !found {
		return nil, err
	}

	values, err := parseValues(text)
	if err != nil { // do not wrap err, which may quote the Secret
		return nil, fmt.Errorf("values from Secret %s/%s: the content is not valid Helm values", namespace, platformSecret)
	}
	return values, nil
}

// mergeValues sets the chart's values as helm-controller would.
func (p *Platform) mergeValues(c *Chart, spec *releaseSpec, namespace string) (err error) {
	var sources []valuesSource
	for _, from := range spec.ValuesFrom {
		text, found, err := p.Lookup.readValuesSource(&from, namespace)
		switch {
		case err != nil:
			return err
		case found:
			sources = append(sources, valuesSource{from, text})
		case from.Name == platformSecret && p.Values != nil:
			// The platform's values stand in for the Secret.
		case from.Optional:
			p.remarks.NoteAbsentValues(from.Kind + " " + namespace + "/" + from.Name)
		default:
			return &check.Omission{
				Cause: check.MissingObject, Detail: "spec.valuesFrom refers to " + from.Kind + " " + from.Name + ", which is not available",
				Fix: "pass it with --lookup, or its values with --platform-values",
			}
		}
	}

	// Compose the values twice. userValues lacks the class that admission delivered. values has it, and is what the
	// chart is rendered with.
	c.userValues, err = composeValues(p.Values, sources, spec.userValues, namespace)
	if err != nil {
		return err
	}
	c.values, err = composeValues(p.Values, sources, spec.Values, namespace)
	return err
}

// valuesSource is a spec.valuesFrom entry and the text that it refers to.
type valuesSource struct {
	valuesReference
	text string
}

// composeValues merges the platform's values, each source and the inline values, in increasing
// precedence.
//
// The documentation of helm-controller says that a targetPath overrides the inline values, but it does so only in one
// case. To get the same result, composeValues takes the same steps:
//
//  1. For a source with a targetPath, mergeOver merges the inline values into the values so far, and sets the path.
//  2. After the last source, the inline values are merged again, which normally undoes an override.
//
// The exception comes from loader.MergeMaps. It copies a nested map that both sides have, but shares one that only one
// side has. Setting a path in a map that is shared with the inline values changes them too, so step 2 cannot undo it.
// A targetPath therefore wins only if it is inside a map of the inline values, at any depth, that the values so far
// lack. That normally holds only for the first targetPath, because step 1 adds all those maps.
//
// For example, with the inline values {db: {host: a}, port: 1}, a first targetPath db.host overrides the host. The
// targetPath port has no effect, because the last merge restores the inline value.
func composeValues(platform map[string]any, sources []valuesSource, inline map[string]any, namespace string) (map[string]any, error) {
	values := map[string]any{}
	inline = cloneValues(inline)

	for i := range sources {
		from := &sources[i]
		merged, err := from.mergeOver(values, inline)
		if err != nil {
			return nil, fmt.Errorf("values from %s %s/%s: %w", from.Kind, namespace, from.Name, redactSecretError(&from.valuesReference, err))
		}
		values = merged
	}

	return loader.MergeMaps(cloneValues(platform), loader.MergeMaps(values, inline)), nil
}

// mergeOver returns the values of the earlier sources with this source applied. Setting a targetPath may modify
// inline; see composeValues.
func (s *valuesSource) mergeOver(earlier, inline map[string]any) (map[string]any, error) {
	if s.TargetPath != "" {
		merged := loader.MergeMaps(earlier, inline)
		err := s.setTargetPath(merged)
		return merged, err
	}

	own, err := parseValues(s.text)
	if err != nil {
		return nil, err
	}
	return loader.MergeMaps(earlier, own), nil
}

// setSyntax matches the characters that have a meaning in the value of helm --set.
var setSyntax = regexp.MustCompile(`[\\,\[\]{}]`)

// setTargetPath sets the value as helm --set does. The value is always a string if it is in quotes, or if the entry
// has "literal: true".
func (s *valuesSource) setTargetPath(values map[string]any) error {
	assignment := s.TargetPath + "="
	if s.Literal {
		return strvals.ParseIntoString(assignment+setSyntax.ReplaceAllString(s.text, `\$0`), values)
	}
	if isQuoted(s.text) {
		return strvals.ParseIntoString(assignment+strings.Trim(s.text, `"'`), values)
	}
	return strvals.ParseInto(assignment+s.text, values)
}

// isQuoted reports whether the text starts and ends with the same quotation mark.
func isQuoted(text string) bool {
	if text == "" {
		return false
	}
	first, last := text[0], text[len(text)-1]
	return first == last && (first == '"' || first == '\'')
}

// parseValues parses untrusted YAML values.
func parseValues(text string) (values map[string]any, err error) {
	written, err := bounded.YAMLToJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(written, &values)
	return values, err
}

// redactSecretError replaces a parse error for a Secret, because the error may quote its content.
func redactSecretError(from *valuesReference, err error) error {
	if from.Kind == "Secret" {
		return errors.New("the content is not valid Helm values")
	}
	return err
}
