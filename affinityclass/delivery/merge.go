package delivery

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file merges the scheduling fields of an AffinityClass into the user's Helm values, and
// removes them again.

// merger merges one Part of a class into a value, and removes it again.
type merger struct {
	below []string // path of the merged value, relative to the configured path
	// merge returns the user's original value with the class added. It returns the value unchanged if the
	// class has nothing to add, and fails if the value has the wrong type.
	merge func(original jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error)
	// unmerge removes the class from a value that was edited after the merge.
	unmerge func(current, original jsontext.Value, class *affinityclass.Scheduling) jsontext.Value
}

const (
	requiredKey  = "requiredDuringSchedulingIgnoredDuringExecution"
	preferredKey = "preferredDuringSchedulingIgnoredDuringExecution"
)

// merger returns the merger for the value at e.Path.
func (e *valueEdit) merger() merger {
	var nodeAffinity []string // the path from e.Path to a node affinity; empty if e.Path is one
	if e.Part == Affinity {
		nodeAffinity = []string{"nodeAffinity"}
	}

	switch {
	case e.Part == NodeSelector:
		return merger{merge: mergeNodeSelector, unmerge: unmergeNodeSelector}
	case e.Part == Tolerations:
		return listMerger(nil, func(class *affinityclass.Scheduling) []v1alpha1.Toleration { return class.Tolerations })
	case e.Preferred:
		return listMerger(append(nodeAffinity, preferredKey), func(class *affinityclass.Scheduling) []corev1.PreferredSchedulingTerm {
			return class.NodeAffinity.Preferred
		})
	default: // required node affinity
		return merger{below: append(nodeAffinity, requiredKey, "nodeSelectorTerms"), merge: mergeTerms, unmerge: unmergeTerms}
	}
}

// listMerger returns the merger for a list to which the class adds elements.
func listMerger[T any](below []string, elements func(*affinityclass.Scheduling) []T) merger {
	return merger{
		below: below,
		merge: func(original jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
			return mergeList(original, elements(class))
		},
		unmerge: func(current, original jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
			return unmergeList(current, original, elements(class))
		},
	}
}

// marshalUnlessEmpty marshals value. If value has no elements and the original was absent or null,
// it returns the original.
func marshalUnlessEmpty(value any, length int, original jsontext.Value) jsontext.Value {
	if length == 0 && isNull(original) {
		return original
	}
	return marshal(value)
}

// mergeNodeSelector adds the class's node selector to the user's. The class wins a conflict.
func mergeNodeSelector(original jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
	pairs, ok := objectFields(original)
	if !ok {
		return nil, errors.New("the value is not an object")
	}
	if len(class.NodeSelector) == 0 {
		return original, nil
	}

	for key, value := range class.NodeSelector {
		pairs[key] = marshal(value)
	}
	return marshal(pairs), nil
}

// unmergeNodeSelector removes the class's labels from current and restores those that they replaced.
func unmergeNodeSelector(current, original jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
	pairs, ok := objectFields(current)
	if !ok || isNull(current) {
		return current
	}

	originalPairs, _ := objectFields(original)
	for key, value := range class.NodeSelector {
		if !equalJSON(pairs[key], marshal(value)) {
			continue // the user has changed it since
		}
		if originalPairs[key] == nil {
			delete(pairs, key)
		} else {
			pairs[key] = originalPairs[key]
		}
	}
	return marshalUnlessEmpty(pairs, len(pairs), original)
}

// selectorConflicts describes each of the user's labels that the class overrides.
func selectorConflicts(original jsontext.Value, class *affinityclass.Scheduling) []string {
	originalPairs, _ := objectFields(original)

	var conflicts []string
	for _, key := range slices.Sorted(maps.Keys(class.NodeSelector)) {
		userValue := originalPairs[key]
		classValue := marshal(class.NodeSelector[key])
		if !isNull(userValue) && !equalJSON(userValue, classValue) {
			conflicts = append(conflicts, fmt.Sprintf("%s is set to %s instead of %s, as required by AffinityClass %q", key, classValue, userValue, class.AffinityClass))
		}
	}
	return conflicts
}

// mergeList appends the class's elements that the user's list lacks.
func mergeList[T any](original jsontext.Value, elements []T) (jsontext.Value, error) {
	list, err := listElements(original)
	if err != nil {
		return nil, err
	}
	originalLength := len(list)

	present := canonicalSet(list)
	for i := range elements {
		element := marshal(elements[i])
		canonical := bounded.Canonical(element)
		if !present[canonical] {
			list = append(list, element)
			present[canonical] = true
		}
	}

	if len(list) == originalLength {
		return original, nil
	}
	return marshal(list), nil
}

// unmergeList removes the class's elements, except those that the user had originally.
func unmergeList[T any](current, original jsontext.Value, elements []T) jsontext.Value {
	list, err := listElements(current)
	if err != nil || isNull(current) {
		return current
	}

	originalList, _ := listElements(original)
	inOriginal := canonicalSet(originalList)
	addedByClass := map[string]bool{}
	for i := range elements {
		canonical := bounded.Canonical(marshal(elements[i]))
		addedByClass[canonical] = !inOriginal[canonical]
	}

	list = slices.DeleteFunc(list, func(element jsontext.Value) bool { return addedByClass[bounded.Canonical(element)] })
	return marshalUnlessEmpty(list, len(list), original)
}

// listElements splits a JSON list into its raw elements. An absent or null value has none.
func listElements(value jsontext.Value) ([]jsontext.Value, error) {
	list := []jsontext.Value{}
	if !isNull(value) && bounded.Unmarshal(value, &list, bounded.WholeText) != nil {
		return nil, errors.New("the value is not a list")
	}
	return list, nil
}

// canonicalSet returns the set of the elements' canonical forms.
func canonicalSet(list []jsontext.Value) map[string]bool {
	all := make(map[string]bool, len(list))
	for _, each := range list {
		all[bounded.Canonical(each)] = true
	}
	return all
}
