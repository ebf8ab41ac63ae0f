package delivery

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
)

// mergeNodeSelector adds the class's node selector to the user's. The class wins a conflict.
func mergeNodeSelector(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
	pairs, ok := objectFields(was)
	if !ok {
		return nil, errors.New("it is no object")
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
			found = append(found, fmt.Sprintf("%s is %s, and not %s, as AffinityClass %q has it", key, ours, value, class.AffinityClass))
		}
	}
	return found
}
