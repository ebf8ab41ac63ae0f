package chart

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// readValues merges the values files in order and then applies the --set values, as helm does.
func readValues(files, set []string) (map[string]any, error) {
	values := map[string]any{}
	for _, file := range files {
		text, err := os.ReadFile(file)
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
}

// platformSecret is the Secret in each namespace in which Cozystack stores values for its charts.
const platformSecret = "cozystack-values"

// PlatformValues reads the platform's values from the files or, without files, from the namespace's
// cozystack-values Secret. It returns nil if there are none.
func (l *Lookup) PlatformValues(files []string, namespace string) (map[string]any, error) {
	if len(files) > 0 {
		return readValues(files, nil)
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

// missingValuesError means that a spec.valuesFrom source is not available.
type missingValuesError struct{ valuesReference }

func (m *missingValuesError) Error() string {
	return fmt.Sprintf("spec.valuesFrom refers to %s %s, which is not available; pass it with --lookup, or its values with --platform-values", m.Kind, m.Name)
}

// mergeValues sets the chart's values as helm-controller would. In increasing precedence, they are the
// platform's values, each spec.valuesFrom entry, and spec.values.
func (p *Platform) mergeValues(c *Chart, spec *releaseSpec, namespace string) error {
	values := cloneValues(p.Values)
	for _, from := range spec.ValuesFrom {
		text, found, err := p.Lookup.readValuesSource(&from, namespace)
		switch {
		case err != nil:
			return err
		case !found && (from.Optional || from.Name == platformSecret && p.Values != nil):
			continue
		case !found:
			return &missingValuesError{from}
		}
		if from.TargetPath != "" {
			err = strvals.ParseInto(from.TargetPath+"="+text, values)
		} else {
			var more map[string]any
			more, err = parseValues(text)
			values = loader.MergeMaps(values, more)
		}
		if err = redactSecretError(&from, err); err != nil {
			return fmt.Errorf("values from %s %s/%s: %w", from.Kind, namespace, from.Name, err)
		}
	}
	c.userValues, c.values = loader.MergeMaps(values, spec.userValues), loader.MergeMaps(values, spec.Values)
	return nil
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
	if err != nil && from.Kind == "Secret" {
		return errors.New("the content is not valid Helm values")
	}
	return err
}
