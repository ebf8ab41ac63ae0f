package state

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Decode reads an object of the kind in JSON, in the namespace that it gets where the
// text gives none.
func (k *Kind) Decode(text []byte, namespace string) (client.Object, []Finding, error) {
	object := k.empty()
	var into any = object
	content := map[string]any{}
	untyped, isUntyped := object.(*unstructured.Unstructured)
	if isUntyped {
		into = &content
	}
	findings, err := Decode(text, into)
	if err != nil {
		return nil, nil, err
	}
	if isUntyped {
		untyped.Object = content
		findings = append(findings, ClampQuantities(untyped)...)
	}
	if object.GetNamespace() == "" && !k.Cluster {
		object.SetNamespace(namespace)
	}
	return object, findings, nil
}

// Object is one of a kind that is kept whole; false when there is none of the name. It is
// shared and not to be changed.
func Object[T client.Object](s *State, kind schema.GroupKind, name types.NamespacedName) (T, bool) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	typed, ok := s.whole[kind][name].(T)
	return typed, ok
}

// Objects are those of a kind that is kept whole, by namespace and name. They are shared
// and not to be changed.
func Objects[T client.Object](s *State, kind schema.GroupKind) []T {
	s.mu.RLock()
	defer s.mu.RUnlock()
	whole := s.whole[kind]
	objects, names := make([]T, 0, len(whole)), slices.AppendSeq(make([]types.NamespacedName, 0, len(whole)), maps.Keys(whole))
	slices.SortFunc(names, byName)
	for _, name := range names {
		if typed, ok := whole[name].(T); ok {
			objects = append(objects, typed)
		}
	}
	return objects
}
