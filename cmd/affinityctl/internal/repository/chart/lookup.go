package chart

import (
	"cmp"
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/apis/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// Finder implements Helm's lookup function. It returns one object, or a list if name is empty. The
// result is an empty map if nothing matches.
type Finder func(apiVersion, kind, namespace, name string) (map[string]any, error)

// Lookup serves template lookups from a cluster or from given objects, and records the lookups that
// it could not answer.
type Lookup struct {
	// Known is true if the given objects are complete, so that any other object does not exist.
	Known bool
	// Cluster, if set, is queried before the given objects.
	Cluster Finder
	// Failed is the error of the last cluster query that failed. A later query that finds an object clears it.
	Failed error

	objects map[check.Key][]manifest.Document // the given objects by kind and name; the name "" lists the whole kind
	unknown []inventory.Object                // the lookups that had no data source
	absent  []string                          // the lookups that found nothing while Known is true
}

// Give adds objects for lookups to find.
func (l *Lookup) Give(documents []manifest.Document) {
	if l.objects == nil {
		l.objects = map[check.Key][]manifest.Document{}
	}
	for _, d := range documents {
		// Index the object under "" and under its name. Compact keeps an object without a name from being added twice.
		for _, name := range slices.Compact([]string{"", d.Object.Name}) {
			key := check.Key{GroupKind: d.Object.GroupKind, Name: name}
			l.objects[key] = append(l.objects[key], d)
		}
	}
}

// addValuesSources adds the ConfigMaps and Secrets among a chart's objects and returns them. Nested
// releases may refer to them in spec.valuesFrom.
func (l *Lookup) addValuesSources(documents []manifest.Document) []manifest.Document {
	var added []manifest.Document
	for i := range documents {
		if kind := documents[i].Object.Kind; kind == "ConfigMap" || kind == "Secret" {
			added = append(added, documents[i])
		}
	}
	l.Give(added)
	return added
}

// findForTemplate is the lookup function of templates. It is like find, and also records each miss.
func (l *Lookup) findForTemplate(apiVersion, kind, namespace, name string) (map[string]any, error) {
	found, err := l.find(apiVersion, kind, namespace, name)
	if err == nil && len(found) == 0 {
		l.recordMiss(inventory.Object{APIVersion: apiVersion, Kind: kind, Namespace: namespace, Name: name})
	}
	return found, err
}

// recordMiss records a lookup that found nothing. If the given objects are complete, the object is absent.
// Otherwise it is unknown, unless a cluster was queried.
func (l *Lookup) recordMiss(object inventory.Object) {
	switch {
	case l.Known:
		l.absent = append(l.absent, describeLookup(object.Kind, object.Namespace, object.Name))
	case l.Cluster == nil && !slices.Contains(l.unknown, object):
		l.unknown = append(l.unknown, object)
	}
}

// find is a Finder that queries the cluster, and then the given objects.
func (l *Lookup) find(apiVersion, kind, namespace, name string) (map[string]any, error) {
	if l.Cluster != nil {
		found, err := l.Cluster(apiVersion, kind, namespace, name)
		if err != nil || len(found) > 0 {
			l.Failed = err
			return found, err
		}
	}

	wanted := schema.FromAPIVersionAndKind(apiVersion, kind).GroupKind()
	var items []any
	for _, d := range l.objects[check.Key{GroupKind: wanted, Name: name}] {
		if namespace != "" && d.Object.Namespace != namespace {
			continue
		}
		content, err := d.Content()
		if err != nil {
			return content, err
		}
		if wanted == (schema.GroupKind{Kind: "Secret"}) {
			addStringData(content)
		}

		wantsOneObject := name != ""
		if wantsOneObject {
			return content, nil
		}
		items = append(items, content)
	}

	if len(items) == 0 {
		return map[string]any{}, nil
	}
	return map[string]any{"apiVersion": apiVersion, "kind": kind + "List", "items": items}, nil
}

// addStringData copies the stringData of a Secret to its data, where the API server stores it. data may be absent or null.
func addStringData(secret map[string]any) {
	plain, _ := secret["stringData"].(map[string]any)
	if len(plain) == 0 {
		return
	}

	stored, _ := secret["data"].(map[string]any)
	data := map[string]any{}
	maps.Copy(data, stored)
	for key, value := range plain {
		data[key] = base64.StdEncoding.EncodeToString(fmt.Append(nil, cmp.Or(value, any(""))))
	}
	secret["data"] = data
}

// readValuesSource returns the text that a spec.valuesFrom entry refers to.
func (l *Lookup) readValuesSource(from *meta.ValuesReference, namespace string) (text string, found bool, err error) {
	object, err := l.find("v1", from.Kind, namespace, from.Name)
	if err != nil {
		return "", false, fmt.Errorf("read %s %s/%s: %w", from.Kind, namespace, from.Name, err)
	}

	key := from.GetValuesKey()
	for _, field := range []string{"stringData", "data", "binaryData"} {
		data, _ := object[field].(map[string]any)
		text, hasKey := data[key].(string)
		if !hasKey {
			continue
		}

		isSecretData := from.Kind == "Secret" && field == "data"
		isEncoded := isSecretData || field == "binaryData"
		// SOPS may have encrypted the text before or after it was encoded, so check both forms.
		if isEncoded && !check.IsEncrypted(text) {
			decoded, err := base64.StdEncoding.DecodeString(text)
			if err != nil {
				return "", false, err
			}
			text = string(decoded)
		}
		if check.IsEncrypted(text) {
			return "", false, &check.Omission{
				Cause: check.MissingVariable, Detail: "spec.valuesFrom refers to " + from.Kind + " " + from.Name + ", which is encrypted",
				Fix: "pass the output of sops decrypt with --classes",
			}
		}
		return text, true, nil
	}
	return "", false, nil
}

// unanswered returns a NotChecked result for each lookup that had no data source.
func (l *Lookup) unanswered(dir string) []check.Result {
	var results []check.Result
	for _, object := range l.unknown {
		if object.Name == "" {
			object.Name = "*"
		}
		omission := check.Omission{
			Cause: check.MissingObject, Detail: "the chart reads it with lookup",
			Fix: "pass it with --lookup (an empty file means that no objects exist), or query a cluster with --live",
		}
		results = append(results, omission.Result(object, check.Source{File: dir, Document: 1, Line: 1}))
	}
	return results
}

// explainRenderError adds to the error of a rendering its unanswered lookups, since they may be the cause. first is
// the length that l.unknown had before the rendering.
func (l *Lookup) explainRenderError(err error, first int) error {
	if len(l.unknown) <= first {
		return err
	}
	var names []string
	for _, object := range l.unknown[first:] {
		names = append(names, describeLookup(object.Kind, object.Namespace, object.Name))
	}
	return fmt.Errorf("%w; the cause may be lookups that had no data source (%s): pass the objects with --lookup, or use --live", err, strings.Join(names, ", "))
}

func describeLookup(kind, namespace, name string) string {
	return strings.TrimSpace(kind + " " + strings.Trim(namespace+"/"+name, "/"))
}
