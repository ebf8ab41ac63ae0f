package binary

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file extracts binary affinity values (tags that attract or repel Pods) from Kubernetes
// objects.

// storedValue is a binary affinity value found in an object.
type storedValue struct {
	Pod    string // path of the Pod template, such as spec.template; empty for a Pod; in an inheritedValue, of the enclosing map
	Path   string // path of the annotation
	Value  string // original text
	Parsed binaryaffinity.Parsed
}

// findStored returns the value of a Pod or of a workload's Pod template, and whether there is one.
// An error includes the path of the malformed field.
func findStored(kind schema.GroupKind, object []byte) (storedValue, bool, error) {
	template := workload.Template{JSON: object}
	var templatePath *field.Path // nil for a Pod
	if kind != state.Pod {
		found, hasTemplate, err := workload.Find(kind, object)
		if !hasTemplate || err != nil {
			return storedValue{}, false, err
		}
		template = found
		steps := strings.Split(template.Path, ".")
		templatePath = field.NewPath(steps[0], steps[1:]...)
	}
	at := binaryaffinity.Path(templatePath)
	s := storedValue{Pod: template.Path, Path: at.String()}

	var pod struct {
		Metadata struct {
			Annotations map[string]jsontext.Value `json:"annotations"`
		} `json:"metadata"`
	}
	if err := json.Unmarshal(template.JSON, &pod); err != nil {
		return s, false, fmt.Errorf("%s: %w", s.Path, err)
	}
	value, found := pod.Metadata.Annotations[binaryaffinity.Annotation]
	if !found {
		return s, false, nil
	}

	text, err := jsontext.AppendUnquote(nil, value)
	if err != nil {
		return s, true, fmt.Errorf("%s: must be a string", s.Path)
	}
	s.Value = string(text)
	s.Parsed, err = parseValue(s.Value, at)
	return s, true, err
}

// findInherited returns the values found anywhere in an object that has no Pod template. Operators
// copy annotations from fields such as inheritedMetadata and podMetadata to their Pods, and charts
// copy them from the values of a release.
func findInherited(object []byte) []inheritedValue {
	var content any
	if err := json.Unmarshal(object, &content); err != nil {
		return []inheritedValue{{err: err}}
	}
	return collectValues(content, nil)
}

// inheritedValue is a result of findInherited, with its parse error.
type inheritedValue struct {
	storedValue
	err error
}

// collectValues searches decoded JSON recursively for keys that have the name of the annotation. path
// is nil for the root of the object.
func collectValues(content any, path *field.Path) (found []inheritedValue) {
	switch content := content.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(content)) {
			text, isString := content[key].(string)
			if key != binaryaffinity.Annotation || !isString {
				found = append(found, collectValues(content[key], path.Child(key))...)
				continue
			}

			at := path.Key(key)
			parsed, err := parseValue(text, at)
			found = append(found, inheritedValue{storedValue{Pod: path.String(), Path: at.String(), Value: text, Parsed: parsed}, err})
		}
	case []any:
		for i, each := range content {
			found = append(found, collectValues(each, path.Index(i))...)
		}
	}
	return found
}

// parseValue parses a value and combines all validation errors into one.
func parseValue(text string, at *field.Path) (binaryaffinity.Parsed, error) {
	parsed, errs := binaryaffinity.Parse(text, at)
	return parsed, errs.ToAggregate()
}

// Converted returns the object with this value replaced by its form without weights.
func (s storedValue) Converted(object []byte) ([]byte, error) {
	at := jsontext.Pointer("/metadata/annotations").AppendToken(binaryaffinity.Annotation)
	isInTemplate := s.Pod != ""
	if isInTemplate {
		at = jsontext.Pointer("/"+strings.ReplaceAll(s.Pod, ".", "/")) + at
	}
	return podrequest.Patched(object, []review.PatchOp{{Op: "replace", Path: string(at), Value: s.Parsed.Value.String()}})
}
