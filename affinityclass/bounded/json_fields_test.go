package bounded_test

import (
	"testing"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestFields_PreservesRawValues(t *testing.T) {
	for _, tt := range []struct {
		text string
		want map[string]jsontext.Value // nil: the value is not an object
	}{
		{` { "a" : {"b": [1, 2]} , "\u0063":12345678901234567890,"d":"\u003c","e":null} `, map[string]jsontext.Value{
			"a": jsontext.Value(`{"b": [1, 2]}`), "c": jsontext.Value(`12345678901234567890`), "d": jsontext.Value(`"\u003c"`), "e": jsontext.Value(`null`)}},
		{`{}`, map[string]jsontext.Value{}},
		{`null`, map[string]jsontext.Value{}},
		{`[]`, nil},
		{``, nil},
		{`{"a":1,"a":2}`, nil},
		{`{"a":1`, nil},
		{`{"a"`, nil},
	} {
		got, ok := bounded.Fields(jsontext.Value(tt.text))
		if ok != (tt.want != nil) || ok && !cmp.Equal(got, tt.want) {
			t.Errorf("%s: got %s, %t", tt.text, got, ok)
		}
	}
}
