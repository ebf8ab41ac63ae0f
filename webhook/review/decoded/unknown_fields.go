package decoded

import (
	"errors"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// A newer Kubernetes may add fields to a node selector term, a requirement or a toleration. The API types of this build
// would drop them: a term with only such a field would seem to match no node, and a patch that replaces the list would
// remove the field from the Pod.
//
// Unmarshal therefore turns each such part into a placeholder, which has an unknown operator and holds the JSON as its
// value. The rules then need to handle only unknown operators. WithUnknownFields turns the placeholders back.

// The operators of the placeholders.
const (
	unknownItem   = "UnknownItem"   // a whole requirement or toleration
	unknownFields = "UnknownFields" // the unknown fields of a term, as its first requirement
)

// extended is a value of an API type together with the fields that the type lacks.
type extended[T any] struct {
	Known   T              `json:",embed"`
	Unknown jsontext.Value `json:",embed"`
}

var toPlaceholders = json.JoinUnmarshalers(
	json.UnmarshalFromFunc(func(dec *jsontext.Decoder, term *corev1.NodeSelectorTerm) error {
		var all extended[corev1.NodeSelectorTerm]
		err := json.UnmarshalDecode(dec, &all)
		*term = all.Known
		if all.Unknown != nil {
			placeholder := corev1.NodeSelectorRequirement{Operator: unknownFields, Values: []string{string(all.Unknown)}}
			term.MatchExpressions = slices.Insert(term.MatchExpressions, 0, placeholder)
		}
		return err
	}),
	itemUnmarshaler(func(text string) corev1.NodeSelectorRequirement {
		return corev1.NodeSelectorRequirement{Operator: unknownItem, Values: []string{text}}
	}),
	// Without a key and an effect, the placeholder may tolerate every taint.
	itemUnmarshaler(func(text string) corev1.Toleration { return corev1.Toleration{Operator: unknownItem, Value: text} }),
)

// itemUnmarshaler decodes a T, or a placeholder if it has an unknown field.
func itemUnmarshaler[T any](placeholder func(text string) T) *json.Unmarshalers {
	return json.UnmarshalFromFunc(func(dec *jsontext.Decoder, item *T) error {
		var all extended[T]
		if err := json.UnmarshalDecode(dec, &all); err != nil || all.Unknown == nil {
			*item = all.Known
			return err
		}

		text, err := json.Marshal(&all)
		*item = placeholder(string(text))
		return err
	})
}

var fromPlaceholders = json.JoinMarshalers(
	json.MarshalToFunc(func(enc *jsontext.Encoder, term *corev1.NodeSelectorTerm) error {
		all := extended[corev1.NodeSelectorTerm]{Known: *term}
		if list := term.MatchExpressions; len(list) > 0 && list[0].Operator == unknownFields && len(list[0].Values) == 1 {
			all.Known.MatchExpressions, all.Unknown = list[1:], jsontext.Value(list[0].Values[0])
		}
		return json.MarshalEncode(enc, &all)
	}),
	json.MarshalToFunc(func(enc *jsontext.Encoder, r *corev1.NodeSelectorRequirement) error {
		if r.Operator == unknownItem && len(r.Values) == 1 {
			return enc.WriteValue(jsontext.Value(r.Values[0]))
		}
		return errors.ErrUnsupported // use the default encoding
	}),
	json.MarshalToFunc(func(enc *jsontext.Encoder, t *corev1.Toleration) error {
		if t.Operator == unknownItem {
			return enc.WriteValue(jsontext.Value(t.Value))
		}
		return errors.ErrUnsupported
	}),
)

// Unmarshal is like bounded.Unmarshal, and keeps the unknown fields of node affinity and tolerations as placeholders.
func Unmarshal(text []byte, into any, depth int) error {
	return bounded.Unmarshal(text, &withPlaceholders{into}, depth)
}

type withPlaceholders struct{ into any }

func (w *withPlaceholders) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	unmarshalers := toPlaceholders
	// The counter of package bounded comes last, so that it counts an element once, when its extended form is decoded.
	if counter, found := json.GetOption(dec.Options(), json.WithUnmarshalers); found {
		unmarshalers = json.JoinUnmarshalers(toPlaceholders, counter)
	}
	return json.UnmarshalDecode(dec, w.into, json.WithUnmarshalers(unmarshalers))
}

// WithUnknownFields returns the JSON of a part of a Pod, with the original text in place of each placeholder. A forged
// placeholder with invalid JSON stays as it is, so the API server rejects its operator.
func WithUnknownFields(part any) any {
	text, err := json.Marshal(part, json.WithMarshalers(fromPlaceholders), json.Deterministic(true))
	if err != nil {
		return part
	}
	return jsontext.Value(text)
}

// IsUnknownToleration reports whether a toleration has an operator or a field that this build does not know.
func IsUnknownToleration(t corev1.Toleration) bool {
	switch t.Operator {
	case "", corev1.TolerationOpEqual, corev1.TolerationOpExists, corev1.TolerationOpLt, corev1.TolerationOpGt:
		return false
	}
	return true
}

// HasPlaceholders reports whether Unmarshal found an unknown field in the Pod.
func (p *Pod) HasPlaceholders() bool {
	inList := func(r corev1.NodeSelectorRequirement) bool {
		return r.Operator == unknownItem || r.Operator == unknownFields
	}
	inTerm := func(term corev1.NodeSelectorTerm) bool {
		return slices.ContainsFunc(term.MatchExpressions, inList) || slices.ContainsFunc(term.MatchFields, inList)
	}
	inPreference := func(term corev1.PreferredSchedulingTerm) bool { return inTerm(term.Preference) }

	if required := p.Spec.RequiredNodeAffinity(); required != nil && slices.ContainsFunc(required.NodeSelectorTerms, inTerm) {
		return true
	}
	if a := p.Spec.Affinity; a != nil && a.NodeAffinity != nil && slices.ContainsFunc(a.NodeAffinity.Preferred, inPreference) {
		return true
	}
	return slices.ContainsFunc(p.Spec.Tolerations, func(t corev1.Toleration) bool { return t.Operator == unknownItem })
}
