package delivery

import (
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
)

// merger merges one Part of a class into a value, and removes it again.
type merger struct {
	below []string // path of the merged value, relative to the configured path
	// merge returns the user's value with the class added. It returns the value unchanged if the
	// class has nothing to add, and fails if the value has the wrong type.
	merge func(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error)
	// unmerge removes the class from a value that was edited after the merge.
	unmerge func(now, was jsontext.Value, class *affinityclass.Scheduling) jsontext.Value
}

const requiredKey = "requiredDuringSchedulingIgnoredDuringExecution"

// mergerFor returns the merger of a part.
func mergerFor(part Part) merger {
	switch part {
	case NodeSelector:
		return merger{nil, mergeNodeSelector, unmergeNodeSelector}
	case Tolerations:
		return merger{nil, mergeTolerations, unmergeTolerations}
	case NodeAffinity:
		return merger{[]string{requiredKey, "nodeSelectorTerms"}, mergeTerms, unmergeTerms}
	default:
		return merger{[]string{"nodeAffinity", requiredKey, "nodeSelectorTerms"}, mergeTerms, unmergeTerms}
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
