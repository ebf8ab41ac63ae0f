package check

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/version"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/suggest"
)

// further are the kinds of Kubernetes that its client has no types for, and ours.
var further = []schema.GroupKind{
	{Group: "apiextensions.k8s.io", Kind: "CustomResourceDefinition"},
	{Group: "apiregistration.k8s.io", Kind: "APIService"},
	state.AffinityClass, state.AffinityExemption,
}

// gone is the group that Kubernetes has types for and serves no more, since 1.22.
const gone = "extensions"

// isBuiltIn says whether a kind is one of Kubernetes itself, whose workloads are all known,
// or ours.
func isBuiltIn(kind schema.GroupKind) bool {
	return slices.Contains(further, kind) || kind.Group != gone && typed()[kind]
}

// typed are the kinds that the client has types for. Its scheme looks through all at each question.
var typed = sync.OnceValue(func() map[schema.GroupKind]bool {
	kinds := map[schema.GroupKind]bool{}
	for kind := range scheme.Scheme.AllKnownTypes() {
		kinds[kind.GroupKind()] = true
	}
	return kinds
})

// ofKubernetes says whether all kinds of the group are known.
func ofKubernetes(group string) bool {
	return scheme.Scheme.IsGroupRegistered(group) || slices.ContainsFunc(further, func(k schema.GroupKind) bool { return k.Group == group })
}

// misnamed says that there is no such kind, and which was probably meant.
func misnamed(document *manifest.Document) string {
	kind := document.Object.GroupKind
	text := fmt.Sprintf("Kubernetes has no kind %s in %s", kind.Kind, document.APIVersion)
	known := builtIn(kind.Group)
	var names []string
	for _, k := range known {
		names = append(names, k.Kind)
	}
	at := slices.Index(names, suggest.Closest(kind.Kind, names, len(kind.Kind)/2))
	if at < 0 {
		return text
	}
	return fmt.Sprintf("%s; did you mean %s of %s?", text, names[at], known[at].GroupVersion())
}

// builtIn are the kinds that Kubernetes' client has types of objects for: those of the group
// first, and the newest version of each before the others.
func builtIn(group string) []schema.GroupVersionKind {
	var kinds []schema.GroupVersionKind
	for kind, of := range scheme.Scheme.AllKnownTypes() {
		if _, isObject := reflect.New(of).Interface().(metav1.Object); isObject && kind.Group != gone {
			kinds = append(kinds, kind)
		}
	}
	slices.SortFunc(kinds, func(a, b schema.GroupVersionKind) int {
		switch {
		case a.Group == b.Group:
		case a.Group == group:
			return -1
		case b.Group == group:
			return 1
		}
		return cmp.Or(cmp.Compare(a.Group, b.Group), version.CompareKubeAwareVersionStrings(b.Version, a.Version), cmp.Compare(a.Kind, b.Kind))
	})
	return kinds
}
