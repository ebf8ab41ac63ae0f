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
	// merge returns the user's value with the class added. It returns the value unchanged if the
	// class has nothing to add, and fails if the value has the wrong type.
	merge func(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error)
	// unmerge removes the class from a value that was edited after the merge.
	unmerge func(now, was jsontext.Value, class *affinityclass.Scheduling) jsontext.Value
}

const (
	requiredKey  = "requiredDuringSchedulingIgnoredDuringExecution"
	preferredKey = "preferredDuringSchedulingIgnoredDuringExecution"
)

// merger returns the merger for the value at p.Path.
func (p *placement) merger() merger {
	var nodeAffinity []string
	if p.Part == Affinity {
		nodeAffinity = []string{"nodeAffinity"}
	}
	switch {
	case p.Part == NodeSelector:
		return merger{nil, mergeNodeSelector, unmergeNodeSelector}
	case p.Part == Tolerations:
		return listMerger(nil, func(class *affinityclass.Scheduling) []v1alpha1.Toleration { return class.Tolerations })
	case p.Preferred:
		return listMerger(append(nodeAffinity, preferredKey), func(class *affinityclass.Scheduling) []corev1.PreferredSchedulingTerm {
			return class.NodeAffinity.Preferred
		})
	default:
		return merger{append(nodeAffinity, requiredKey, "nodeSelectorTerms"), mergeTerms, unmergeTerms}
	}
}

// listMerger returns the merger for a list to which the class adds elements.
func listMerger[T any](below []string, elements func(*affinityclass.Scheduling) []T) merger {
	return merger{
		below,
		func(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
			return mergeList(was, elements(class))
		},
		func(now, was jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
			return unmergeList(now, was, elements(class))
		},
	}
}

// marshalUnlessEmpty marshals value. If value has no elements and the original was absent or null,
// it returns the original.
func marshalUnlessEmpty(value any, length int, was jsontext.Value) jsontext.Value {
	if length == 0 && isNull(was) {
		return was
	}
	return marshal(value)
}

// mergeNodeSelector adds the class's node selector to the user's. The class wins a conflict.
func mergeNodeSelector(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
	pairs, ok := objectFields(was)
	if !ok {
		return nil, errors.New("the value is not an object")
	}
	if len(class.NodeSelector) == 0 {
		return was, nil
	}
	for key, value := range class.NodeSelector {
		pairs[key] = marshal(value)
	}
	return marshal(pairs), nil
}

// unmergeNodeSelector removes the class's labels from now and restores those that they replaced.
func unmergeNodeSelector(now, was jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
	pairs, ok := objectFields(now)
	if !ok || isNull(now) {
		return now
	}
	before, _ := objectFields(was)
	for key, value := range class.NodeSelector {
		switch {
		case !equalJSON(pairs[key], marshal(value)):
		case before[key] == nil:
			delete(pairs, key)
		default:
			pairs[key] = before[key]
		}
	}
	return marshalUnlessEmpty(pairs, len(pairs), was)
}

// selectorConflicts describes each of the user's labels that the class overrides.
func selectorConflicts(was jsontext.Value, class *affinityclass.Scheduling) []string {
	before, _ := objectFields(was)
	var found []string
	for _, key := range slices.Sorted(maps.Keys(class.NodeSelector)) {
		if value, ours := before[key], marshal(class.NodeSelector[key]); !isNull(value) && !equalJSON(value, ours) {
			found = append(found, fmt.Sprintf("%s is set to %s instead of %s, as required by AffinityClass %q", key, ours, value, class.AffinityClass))
		}
	}
	return found
}

// mergeList appends the class's elements that the user's list lacks.
func mergeList[T any](was jsontext.Value, elements []T) (jsontext.Value, error) {
	joined, err := listElements(was)
	if err != nil {
		return nil, err
	}
	there, before := canonicalSet(joined), len(joined)
	for i := range elements {
		if one := marshal(elements[i]); !there[bounded.Canonical(one)] {
			joined = append(joined, one)
			there[bounded.Canonical(one)] = true
		}
	}
	if len(joined) == before {
		return was, nil
	}
	return marshal(joined), nil
}

// unmergeList removes the class's elements, except those that the user had originally.
func unmergeList[T any](now, was jsontext.Value, elements []T) jsontext.Value {
	list, err := listElements(now)
	if err != nil || isNull(now) {
		return now
	}
	theirs, _ := listElements(was)
	before, ours := canonicalSet(theirs), map[string]bool{}
	for i := range elements {
		one := bounded.Canonical(marshal(elements[i]))
		ours[one] = !before[one]
	}
	list = slices.DeleteFunc(list, func(each jsontext.Value) bool { return ours[bounded.Canonical(each)] })
	return marshalUnlessEmpty(list, len(list), was)
}

func listElements(value jsontext.Value) ([]jsontext.Value, error) {
	list := []jsontext.Value{}
	if !isNull(value) && bounded.Unmarshal(value, &list, 0) != nil {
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
