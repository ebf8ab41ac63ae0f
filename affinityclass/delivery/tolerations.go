package delivery

import (
	"errors"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// mergeTolerations appends the class's tolerations that the user's list lacks.
func mergeTolerations(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
	joined, err := listElements(was)
	if err != nil {
		return nil, err
	}
	there, before := canonicalSet(joined), len(joined)
	for i := range class.Tolerations {
		if one := marshal(class.Tolerations[i]); !there[bounded.Canonical(one)] {
			joined = append(joined, one)
			there[bounded.Canonical(one)] = true
		}
	}
	if len(joined) == before {
		return was, nil
	}
	return marshal(joined), nil
}

// unmergeTolerations removes the class's tolerations, except those that the user had originally.
func unmergeTolerations(now, was jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
	list, err := listElements(now)
	if err != nil || isNull(now) {
		return now
	}
	theirs, _ := listElements(was)
	before, ours := canonicalSet(theirs), map[string]bool{}
	for i := range class.Tolerations {
		one := bounded.Canonical(marshal(class.Tolerations[i]))
		ours[one] = !before[one]
	}
	list = slices.DeleteFunc(list, func(each jsontext.Value) bool { return ours[bounded.Canonical(each)] })
	return marshalUnlessEmpty(list, len(list), was)
}

func listElements(value jsontext.Value) ([]jsontext.Value, error) {
	list := []jsontext.Value{}
	if !isNull(value) && bounded.Unmarshal(value, &list, 0) != nil {
		return nil, errors.New("it is no list")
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
