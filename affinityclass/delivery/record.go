package delivery

import (
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// record is what was delivered: a class, and the places that it went to. A user may write
// one as well as the values that it is about, and gains nothing by it.
type record struct {
	Class  jsontext.Value `json:"class"` // an affinityclass.Scheduling
	Places []place        `json:"places,omitempty"`
}

// place is a value that a class was joined with.
type place struct {
	Path []string       `json:"path"`
	Part Part           `json:"part"`
	Was  jsontext.Value `json:"was,omitzero"` // the user's; absent: there was none
	Made int            `json:"made,omitzero"`
	Null bool           `json:"null,omitzero"` // the uppermost object that was made was null
}

// maxRecord bounds the annotation, in bytes: all of an object's together may have 256 KiB.
const maxRecord = 64 << 10

// Delivered is the class that a record is about; empty for none.
func Delivered(annotation string) jsontext.Value { return readRecord(annotation).Class }

func readRecord(annotation string) record {
	var r record
	if len(annotation) > maxRecord || json.Unmarshal([]byte(annotation), &r) != nil || !r.sound() {
		return record{}
	}
	return r
}

// sound says whether the places are such as a class is delivered at.
func (r *record) sound() bool {
	places := map[string]Part{}
	for _, p := range r.Places {
		path := joinPath(p.Path)
		if !slices.Equal(splitPath(path), p.Path) {
			return false // another one would be validated
		}
		places[path] = p.Part
	}
	return len(places) == len(r.Places) && (len(places) == 0 || validatePlaces(places) == nil)
}

// takeBack is the release as its user wrote it.
func (r Release) takeBack() Release {
	before := readRecord(r.Record)
	r.Record = ""
	r.PostRenderers = withoutOurs(r.PostRenderers)
	class, ok := parse(before.Class)
	if !ok || tooLarge(class) {
		return r
	}
	values := &tree{text: r.Values}
	for _, p := range slices.Backward(before.Places) {
		p.takeBack(values, class)
	}
	r.Values = values.value()
	return r
}

// tooLarge says that no AffinityClass can be so large: each of its lists has at most 16
// elements, and a term has the pairs too.
func tooLarge(class *affinityclass.Scheduling) bool {
	const most = 16
	terms := class.NodeAffinity.Required.NodeSelectorTerms
	return max(len(class.NodeSelector), len(class.Tolerations), len(terms)) > most ||
		slices.ContainsFunc(terms, func(term corev1.NodeSelectorTerm) bool {
			return len(term.MatchExpressions)+len(term.MatchFields) > 3*most
		})
}

// takeBack leaves what is longer than a class is ever joined with as it is.
func (p *place) takeBack(values *tree, class *affinityclass.Scheduling) {
	leaf := leafOf(p.Part)
	steps := slices.Concat(p.Path, leaf.below)
	now, ok := values.at(steps)
	if !ok || now == nil || len(now) > maxRecord {
		return
	}
	left := p.Was
	if joined, err := leaf.join(p.Was, class); err != nil || !same(now, joined) {
		left = leaf.part(now, p.Was, class)
	}
	if len(left) == 0 {
		values.remove(steps, p.Made, p.Null)
		return
	}
	values.set(steps, left)
}
