package chart

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Finder finds an object, or lists those of a namespace where the name is empty; empty
// for none. It is what Helm's templates call lookup.
type Finder func(apiVersion, kind, namespace, name string) (map[string]any, error)

// Lookup answers the lookups of templates, and remembers what nobody could answer.
type Lookup struct {
	// Known says that the objects given are all that there are: what is not among them is
	// not there.
	Known bool
	// Cluster is asked before the objects; nil for none.
	Cluster Finder
	// Failed is why the cluster did not answer; nil when it did.
	Failed error

	objects []manifest.Document
	unknown []audit.Object
}

// Give adds objects that lookups find.
func (l *Lookup) Give(documents []manifest.Document) { l.objects = append(l.objects, documents...) }

// add adds what of a chart's objects the releases that it deploys may take values from, and
// gives it.
func (l *Lookup) add(documents []manifest.Document) []manifest.Document {
	var added []manifest.Document
	for i := range documents {
		if kind := documents[i].Object.Kind; kind == "ConfigMap" || kind == "Secret" {
			added = append(added, documents[i])
		}
	}
	l.objects = append(l.objects, added...)
	return added
}

// function is the lookup of templates.
func (l *Lookup) function() Finder {
	return func(apiVersion, kind, namespace, name string) (map[string]any, error) {
		found, err := l.find(apiVersion, kind, namespace, name)
		if asked := (audit.Object{APIVersion: apiVersion, Kind: kind, Namespace: namespace, Name: name}); err == nil &&
			len(found) == 0 && !l.Known && l.Cluster == nil && !slices.Contains(l.unknown, asked) {
			l.unknown = append(l.unknown, asked)
		}
		return found, err
	}
}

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
	for i := range l.objects {
		object := l.objects[i].Object
		if object.GroupKind != wanted || namespace != "" && object.Namespace != namespace || name != "" && object.Name != name {
			continue
		}
		content, err := l.objects[i].Content()
		if err != nil || name != "" {
			return content, err
		}
		items = append(items, content)
	}
	if len(items) == 0 {
		return map[string]any{}, nil
	}
	return map[string]any{"apiVersion": apiVersion, "kind": kind + "List", "items": items}, nil
}

// text is what a reference to values leads to.
func (l *Lookup) text(from *reference, namespace string) (text string, found bool, err error) {
	object, err := l.find("v1", from.Kind, namespace, from.Name)
	if err != nil {
		return "", false, fmt.Errorf("read %s %s/%s: %w", from.Kind, namespace, from.Name, err)
	}
	key := from.ValuesKey
	if key == "" {
		key = "values.yaml"
	}
	for _, field := range []string{"stringData", "data"} {
		data, _ := object[field].(map[string]any)
		if text, found = data[key].(string); !found {
			continue
		}
		if from.Kind == "Secret" && field == "data" {
			decoded, err := base64.StdEncoding.DecodeString(text)
			return string(decoded), err == nil, err
		}
		return text, true, nil
	}
	return "", false, nil
}

// unanswered are the lookups that came back empty because nobody could say.
func (l *Lookup) unanswered(dir string) []check.Result {
	var results []check.Result
	for _, object := range l.unknown {
		if object.Name == "" {
			object.Name = "*"
		}
		results = append(results, check.Unlooked(object, check.Source{File: dir, Line: 1}, "",
			"the chart looks it up, and no cluster was asked; --lookup gives objects, of which an empty file has none, and --live asks a cluster"))
	}
	return results
}

// blamed is why a chart could not be rendered, with the lookups since the first of which
// nobody could say what they would have found: it may lie in these.
func (l *Lookup) blamed(err error, first int) error {
	if len(l.unknown) <= first {
		return err
	}
	var names []string
	for _, object := range l.unknown[first:] {
		names = append(names, strings.TrimSpace(object.Kind+" "+strings.Trim(object.Namespace+"/"+object.Name, "/")))
	}
	return fmt.Errorf("%w; before that it looked up what no cluster was asked for (%s): give it with --lookup, or use --live", err, strings.Join(names, ", "))
}
