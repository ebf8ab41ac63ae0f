package flux

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/envsubst"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file substitutes the variables of spec.postBuild. Flux replaces a variable that has no value by
// an empty string. Here it stays as ${NAME}, so that a verdict that depends on it is Unknown.

type postBuild struct {
	Strategy   string            `json:"substituteStrategy"`
	Substitute map[string]string `json:"substitute"`
	From       []struct {
		Kind     string `json:"kind"`
		Name     string `json:"name"`
		Optional bool   `json:"optional"`
	} `json:"substituteFrom"`
}

// variables are the values for one Kustomization.
type variables struct {
	values  map[string]string // an encrypted value is stored as its placeholder, ${NAME}
	missing []string          // the required sources that are not in the input
	absent  []string          // the optional sources that are not in the input
	enabled bool              // Flux would substitute, which by default it does only if there is a variable
}

// load reads the sources in order, and then the inline values.
func (p *postBuild) load(lookup Lookup, namespace string) *variables {
	v := &variables{values: map[string]string{}}
	if p == nil {
		return v
	}

	for _, from := range p.From {
		d := lookup(check.Key{GroupKind: schema.GroupKind{Kind: from.Kind}, Namespace: namespace, Name: from.Name})
		if d == nil && from.Optional {
			v.absent = append(v.absent, "optional "+from.Kind+" "+namespace+"/"+from.Name)
			continue
		}

		var object struct {
			Data       map[string]string `json:"data"`
			StringData map[string]string `json:"stringData"`
		}
		if d == nil || json.Unmarshal(d.JSON, &object) != nil {
			v.missing = append(v.missing, from.Kind+" "+namespace+"/"+from.Name)
			continue
		}
		if from.Kind == "Secret" {
			v.addBase64(object.Data)
		} else {
			v.add(object.Data)
		}
		v.add(object.StringData)
	}

	v.add(p.Substitute)
	// A missing source counts, because it probably has variables in the cluster.
	v.enabled = len(v.values)+len(v.missing) > 0 || p.Strategy == "Always"
	return v
}

func (v *variables) add(values map[string]string) {
	for name, value := range values {
		v.set(name, value)
	}
}

// addBase64 adds the data of a Secret. A value that cannot be decoded becomes its placeholder.
func (v *variables) addBase64(values map[string]string) {
	for name, encoded := range values {
		decoded, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil || check.IsEncrypted(encoded) {
			v.set(name, placeholderOf(name))
		} else {
			v.set(name, string(decoded))
		}
	}
}

// set stores a value without its newlines. An encrypted value becomes its placeholder.
func (v *variables) set(name, value string) {
	if check.IsEncrypted(value) {
		value = placeholderOf(name)
	}
	v.values[name] = strings.ReplaceAll(value, "\n", "")
}

func placeholderOf(name string) string { return "${" + name + "}" }

// substituteKey makes `check`, like Flux, leave the object's variables as they are, if the value is
// `disabled`.
//
// Type: label, annotation. On: any. Set by: user.
//
//reference:table other-keys
const substituteKey = "kustomize.toolkit.fluxcd.io/substitute"

var placeholderName = regexp.MustCompile(`\$\{(\w+)\}`)

// substitute returns the object with its variables replaced. It follows SubstituteVariables of
// github.com/fluxcd/pkg/kustomize v1.39, which works on the object as YAML.
func (v *variables) substitute(d *manifest.Document, namespace string) Object {
	disabled := d.Object.Labels[substituteKey] == "disabled" || d.Object.Annotations[substituteKey] == "disabled"
	hasExpression := bytes.Contains(d.JSON, []byte("${")) || bytes.Contains(d.JSON, []byte("$$"))
	if !v.enabled || disabled || !hasExpression {
		return Object{Document: *d}
	}

	text, err := yaml.JSONToYAML(d.JSON)
	if err != nil {
		return Object{Document: *d, Err: err}
	}
	substituted, unknown, err := v.expand(text)
	var changed *manifest.Document
	if err == nil {
		changed, err = reread(d, substituted, namespace)
	}

	switch {
	case err != nil && len(unknown) > 0: // a placeholder is the likely cause
		return Object{Document: *d, Err: noValue(unknown, "")}
	case err != nil:
		return Object{Document: *d, Err: fmt.Errorf("%s: substitute variables: %w", d.File, err)}
	}
	return Object{Document: *changed, Variables: unknown, Err: FindConsumed(unknown, []manifest.Document{*changed})}
}

// expand replaces the variables in a text. It also returns the sorted names of those that have no value.
func (v *variables) expand(text []byte) (substituted string, unknown []string, err error) {
	substituted, err = envsubst.Eval(string(text), func(name string) (string, bool) {
		value, found := v.values[name]
		if !found {
			// Leave the value empty if envsubst is to apply the default of ${NAME:=default}. A default applies only if
			// no missing source could define the variable.
			usesDefault := len(v.missing) == 0 && alwaysHasDefault(name, text)
			if !usesDefault {
				value = placeholderOf(name)
			}
		}

		// A value that was found may have placeholders too, which a parent Kustomization passed on.
		for _, match := range placeholderName.FindAllStringSubmatch(value, -1) {
			unknown = append(unknown, match[1])
		}
		return value, true
	})

	slices.Sort(unknown)
	return substituted, slices.Compact(unknown), err
}

// alwaysHasDefault reports whether every use of a variable has the form ${NAME:=default} or a similar one. The
// pattern matches a use without a default, such as ${NAME} or ${NAME:0:3}: one in which the name is not followed by
// =, -, := or :-.
func alwaysHasDefault(name string, text []byte) bool {
	return !regexp.MustCompile(`\$\{#?` + regexp.QuoteMeta(name) + `([^\w:=-]|:[^=-])`).Match(text)
}

// reread returns the object in a YAML text, with the position of d.
func reread(d *manifest.Document, text, namespace string) (*manifest.Document, error) {
	converted, err := bounded.YAMLToJSON([]byte(text))
	if err != nil {
		return nil, err
	}
	read, err := manifest.Read(d.File, bytes.NewReader(converted), manifest.DefaultNamespace(namespace))
	if err != nil {
		return nil, err
	}
	if len(read) != 1 {
		return nil, errors.New("the result is not one object")
	}

	changed := *d
	changed.JSON = read[0].JSON
	changed.APIVersion = read[0].APIVersion
	changed.Object = read[0].Object
	changed.Defaulted = read[0].Defaulted
	return &changed, nil
}

// FindConsumed returns an Omission for the variables without a value that do not appear in the objects
// that were rendered from them. A template or an expression has used such a variable, so it may have
// changed the objects in any way.
func FindConsumed(unknown []string, rendered []manifest.Document) error {
	consumed := slices.DeleteFunc(slices.Clone(unknown), func(name string) bool {
		return slices.ContainsFunc(rendered, func(d manifest.Document) bool { return bytes.Contains(d.JSON, []byte(placeholderOf(name))) })
	})
	if len(consumed) == 0 {
		return nil
	}
	return noValue(consumed, ", and may change what is rendered")
}

// noValue returns an Omission that names the first of the variables. consequence is appended to its text, and may be empty.
func noValue(names []string, consequence string) error {
	return &check.Omission{Cause: check.MissingVariable, Detail: placeholderOf(names[0]) + " has no value" + consequence, Fix: check.VariableFix}
}
