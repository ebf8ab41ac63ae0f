package delivery

import (
	"errors"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func joinTolerations(was jsontext.Value, class *affinityclass.Scheduling) (jsontext.Value, error) {
	joined, err := elements(was)
	if err != nil {
		return nil, err
	}
	there, before := written(joined), len(joined)
	for i := range class.Tolerations {
		if one := text(class.Tolerations[i]); !there[bounded.Canonical(one)] {
			joined = append(joined, one)
			there[bounded.Canonical(one)] = true
		}
	}
	if len(joined) == before {
		return was, nil
	}
	return text(joined), nil
}

func partTolerations(now, was jsontext.Value, class *affinityclass.Scheduling) jsontext.Value {
	list, err := elements(now)
	if err != nil || empty(now) {
		return now
	}
	theirs, _ := elements(was)
	before, ours := written(theirs), map[string]bool{}
	for i := range class.Tolerations {
		one := bounded.Canonical(text(class.Tolerations[i]))
		ours[one] = !before[one]
	}
	list = slices.DeleteFunc(list, func(each jsontext.Value) bool { return ours[bounded.Canonical(each)] })
	return orNothing(list, len(list), was)
}

func elements(value jsontext.Value) ([]jsontext.Value, error) {
	list := []jsontext.Value{}
	if !empty(value) && bounded.Unmarshal(value, &list, 0) != nil {
		return nil, errors.New("it is no list")
	}
	return list, nil
}

// written are the elements of a list, each in its canonical form.
func written(list []jsontext.Value) map[string]bool {
	all := make(map[string]bool, len(list))
	for _, each := range list {
		all[bounded.Canonical(each)] = true
	}
	return all
}
