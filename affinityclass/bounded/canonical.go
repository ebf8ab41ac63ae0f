package bounded

import "github.com/go-json-experiment/json/jsontext"

// sortedLayers is how deep a value may be whose keys are put in order: that copies all that is below
// each layer, which took eight seconds for 9,000.
const sortedLayers = 32

// Canonical is how a JSON value is written that may be written in many ways. One that is too deep, or
// no JSON, stays as it is: the API server writes one value in one way.
func Canonical(value jsontext.Value) string {
	var read shallow
	for _, c := range value {
		if read.pass(c); read.depth > sortedLayers {
			return string(value)
		}
	}
	value = value.Clone()
	_ = value.Canonicalize()
	return string(value)
}
