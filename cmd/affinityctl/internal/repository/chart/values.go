package chart

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/fluxcd/pkg/apis/meta"
	"github.com/fluxcd/pkg/chartutil"
	"github.com/go-logr/logr"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// readValues merges the values files in order and then applies the --set values, as helm does.
func readValues(paths, set []string) (map[string]any, error) {
	values := map[string]any{}
	for _, file := range paths {
		text, err := files.ReadYAML(file)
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

// platformSecret is the Secret in each namespace in which Cozystack stores values for its charts.
const platformSecret = "cozystack-values"

// PlatformValues reads the platform's values from the files or, without files, from the namespace's
// cozystack-values Secret. It returns nil if there are none.
func (l *Lookup) PlatformValues(paths []string, namespace string) (map[string]any, error) {
	if len(paths) > 0 {
		return readValues(paths, nil)
	}

	text, found, err := l.readValuesSource(&meta.ValuesReference{Kind: "Secret", Name: platformSecret}, namespace)
	if err != nil || !found {
		return nil, err
	}

	values, err := parseValues(text)
	if err != nil {
		return nil, valuesError("Secret", namespace, platformSecret, err)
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
	meta.ValuesReference
	text string
}

// composeValues merges the sources and the inline values with helm-controller's own function, over the platform's
// values.
func composeValues(platform map[string]any, sources []valuesSource, inline map[string]any, namespace string) (map[string]any, error) {
	var references []meta.ValuesReference
	for _, source := range sources {
		references = append(references, source.ValuesReference)

		// Flux does not limit alias expansion. It does not parse the text for a targetPath as YAML.
		if source.TargetPath == "" {
			if err := bounded.CheckAliases([]byte(source.text)); err != nil {
				return nil, valuesError(source.Kind, namespace, source.Name, err)
			}
		}
	}

	// Flux may modify the inline values when it sets a targetPath.
	values, err := chartutil.ChartValuesFromReferences(context.Background(), logr.Discard(),
		valuesClient{sources: sources}, namespace, cloneValues(inline), references...)
	if failed, ok := errors.AsType[*chartutil.ErrValuesReference](err); ok {
		return nil, valuesError(failed.Kind, namespace, failed.Name.Name, cmp.Or[error](failed.Err, failed.Reason))
	}
	if err != nil {
		return nil, err
	}
	return loader.MergeMaps(cloneValues(platform), values), nil
}

// valuesClient serves the sources to Flux as ConfigMaps and Secrets. It implements only Get, because Flux calls no
// other method.
type valuesClient struct {
	client.Client
	sources []valuesSource
}

// Get fills the object with every key that a source reads from it, because Flux gets each object only once.
func (c valuesClient) Get(_ context.Context, key client.ObjectKey, object client.Object, _ ...client.GetOption) error {
	switch object := object.(type) {
	case *corev1.ConfigMap:
		object.Data = sourceData[string](c.sources, "ConfigMap", key.Name)
	case *corev1.Secret:
		object.Data = sourceData[[]byte](c.sources, "Secret", key.Name)
	}
	return nil
}

// sourceData returns the texts of the sources that refer to one object, by key.
func sourceData[T string | []byte](sources []valuesSource, kind, name string) map[string]T {
	data := map[string]T{}
	for _, source := range sources {
		if source.Kind == kind && source.Name == name {
			data[source.GetValuesKey()] = T(source.text)
		}
	}
	return data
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

// valuesError returns the error for invalid values in a ConfigMap or Secret. For a Secret it omits the cause, which
// may quote the content.
func valuesError(kind, namespace, name string, cause error) error {
	if kind == "Secret" {
		cause = errors.New("the content is not valid Helm values")
	}
	return fmt.Errorf("values from %s %s/%s: %w", kind, namespace, name, cause)
}
