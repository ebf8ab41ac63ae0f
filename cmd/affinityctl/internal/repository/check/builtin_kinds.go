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
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage/typo"
)

// This file identifies the kinds that belong to Kubernetes or to this project.

// extraBuiltInKinds are the Kubernetes kinds that client-go has no types for, and this project's own.
var extraBuiltInKinds = []schema.GroupKind{DefinitionKind, apiServiceKind, state.AffinityClass, state.AffinityExemption}

var apiServiceKind = schema.GroupKind{Group: "apiregistration.k8s.io", Kind: "APIService"}

// removedGroup still has types in client-go, but has not been served since Kubernetes 1.22.
const removedGroup = "extensions"

// isBuiltIn reports whether a kind belongs to Kubernetes or to this project. For these it is known
// whether they create Pods.
func isBuiltIn(kind schema.GroupKind) bool {
	if slices.Contains(extraBuiltInKinds, kind) {
		return true
	}
	return kind.Group != removedGroup && clientKinds()[kind]
}

// clientKinds caches the kinds in client-go's scheme, whose own lookup is a linear scan.
var clientKinds = sync.OnceValue(func() map[schema.GroupKind]bool {
	kinds := map[schema.GroupKind]bool{}
	for kind := range scheme.Scheme.AllKnownTypes() {
		kinds[kind.GroupKind()] = true
	}
	return kinds
})

// isBuiltInGroup reports whether all kinds of the API group are known. This project's group is not
// such a group, because Cozystack has kinds in it too.
func isBuiltInGroup(group string) bool {
	if group == state.AffinityClass.Group {
		return false
	}
	isInGroup := func(kind schema.GroupKind) bool { return kind.Group == group }
	return scheme.Scheme.IsGroupRegistered(group) || slices.ContainsFunc(extraBuiltInKinds, isInGroup)
}

// closestOwnKind returns the kind of this project that an unknown kind is a misspelling of, or "".
func closestOwnKind(kind schema.GroupKind) string {
	const maxEdits = 2
	if typo.Closest(kind.Group, []string{state.AffinityClass.Group}, maxEdits) == "" {
		return ""
	}
	return typo.Closest(kind.Kind, []string{state.AffinityClass.Kind, state.AffinityExemption.Kind}, maxEdits)
}

// unknownKindMessage reports that a built-in API group has no such kind, and suggests a similar one.
func unknownKindMessage(document *manifest.Document) string {
	kind := document.Object.GroupKind
	if own := closestOwnKind(kind); own != "" {
		return fmt.Sprintf("there is no kind %s in %s; did you mean %s of %s?", kind.Kind, document.APIVersion, own, v1alpha1.GroupVersion)
	}

	text := fmt.Sprintf("Kubernetes has no kind %s in %s", kind.Kind, document.APIVersion)
	known := builtInKinds(kind.Group)
	names := output.MapSlice(known, func(k schema.GroupVersionKind) string { return k.Kind })

	maxEdits := len(kind.Kind) / 2
	closest := typo.Closest(kind.Kind, names, maxEdits)
	if closest == "" {
		return text
	}

	// A kind may exist in several groups and versions. The first one in known is the best to suggest.
	best := known[slices.Index(names, closest)]
	return fmt.Sprintf("%s; did you mean %s of %s?", text, best.Kind, best.GroupVersion())
}

// builtInKinds returns client-go's object kinds. The given group comes first, and newer versions come
// before older ones.
func builtInKinds(group string) []schema.GroupVersionKind {
	var kinds []schema.GroupVersionKind
	for kind, goType := range scheme.Scheme.AllKnownTypes() {
		_, isObject := reflect.New(goType).Interface().(metav1.Object) // lists and options are not
		if isObject && kind.Group != removedGroup {
			kinds = append(kinds, kind)
		}
	}

	slices.SortFunc(kinds, func(a, b schema.GroupVersionKind) int {
		switch {
		case a.Group == group && b.Group != group:
			return -1
		case a.Group != group && b.Group == group:
			return 1
		}
		newerFirst := version.CompareKubeAwareVersionStrings(b.Version, a.Version)
		return cmp.Or(cmp.Compare(a.Group, b.Group), newerFirst, cmp.Compare(a.Kind, b.Kind))
	})
	return kinds
}
