package source

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/lineage"
)

// ObjectRef is a KIND/NAME argument.
type ObjectRef struct{ Kind, Name string }

// ParseObjectRef parses KIND/NAME.
func ParseObjectRef(arg string) (ObjectRef, error) {
	kind, name, ok := strings.Cut(arg, "/")
	if !ok || kind == "" || name == "" || strings.Contains(name, "/") {
		return ObjectRef{}, fmt.Errorf("%q is not KIND/NAME, such as pod/web-0 or deployment.apps/web", arg)
	}
	return ObjectRef{kind, name}, nil
}

// shortNames maps the short names of common kinds to those kinds. Files have no API discovery, which
// would supply them.
var shortNames = map[string]string{
	"po": "pod", "deploy": "deployment", "rs": "replicaset", "sts": "statefulset", "ds": "daemonset",
	"cj": "cronjob", "rc": "replicationcontroller", "hr": "helmrelease", "no": "node", "ns": "namespace",
}

// Matches reports whether n refers to an object from a file. It accepts singular and plural kinds,
// and the short names of common kinds.
func (n ObjectRef) Matches(object *lineage.Object) bool {
	if object.Name != n.Name {
		return false
	}
	wanted, group, hasGroup := strings.Cut(strings.ToLower(n.Kind), ".")
	if hasGroup && group != object.Group {
		return false
	}

	kind := strings.ToLower(object.Kind)
	return wanted == kind || isPluralOf(wanted, kind) || shortNames[wanted] == kind
}

// isPluralOf reports whether word is a regular English plural of singular.
func isPluralOf(word, singular string) bool {
	if stem, endsInY := strings.CutSuffix(singular, "y"); endsInY && word == stem+"ies" {
		return true
	}
	return word == singular+"s" || word == singular+"es"
}

func (n ObjectRef) String() string { return n.Kind + "/" + n.Name }

// TrimKind removes a leading "KIND/" from name if KIND is one of kinds. The comparison ignores case and the API
// group, so "HelmRelease.helm.toolkit.fluxcd.io/web" becomes "web" for the kind "helmrelease".
func TrimKind(name string, kinds ...string) string {
	prefix, trimmed, hasPrefix := strings.Cut(name, "/")
	given, _, _ := strings.Cut(prefix, ".") // without the API group
	if hasPrefix && slices.ContainsFunc(kinds, func(kind string) bool { return strings.EqualFold(given, kind) }) {
		return trimmed
	}
	return name
}
