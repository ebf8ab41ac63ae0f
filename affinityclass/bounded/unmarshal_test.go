package bounded_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

type thing struct {
	List   []struct{ A int } `json:"list"`
	Map    map[string]string `json:"map"`
	Nested [][]int           `json:"nested"`
}

type pair struct {
	In struct {
		One thing `json:"one"`
		Two thing `json:"two"`
	} `json:"in"`
}

func list(n int) string { return "[" + strings.TrimSuffix(strings.Repeat("{},", n), ",") + "]" }

func object(n int) string {
	members := make([]string, n)
	for i := range members {
		members[i] = fmt.Sprintf(`"%d":""`, i)
	}
	return "{" + strings.Join(members, ",") + "}"
}

func TestUnmarshal_Limits(t *testing.T) {
	const half = bounded.Elements / 2
	tests := []struct {
		name, text, place string
	}{
		{"a list at the limit", `{"list":` + list(2*half) + `}`, ""},
		{"a list over the limit", `{"list":` + list(2*half+1) + `}`, "list[16384]"},
		{"a map at the limit", `{"map":` + object(2*half) + `}`, ""},
		{"a map over the limit", `{"map":` + object(2*half+1) + `}`, "map"},
		{"both together", `{"list":` + list(half) + `,"map":` + object(half+1) + `}`, "map"},
		{"a list in a list", `{"nested":[[0],[` + strings.Repeat("0,", 2*half) + `0]]}`, "nested[1]"},
		{"a field that is not decoded", `{"other":` + list(10*half) + `,"list":[{}]}`, ""},
		{"commas inside a string", `{"map":{"a":"` + strings.Repeat(",", 10*half) + `"}}`, ""},
		{"names at the limit", `{"other":` + object(bounded.Names-1) + `}`, ""},
		{"names over the limit", `{"other":` + object(bounded.Names) + `}`, "other"},
		{"names in nested objects", `{"a":{"other":[` + object(bounded.Names/2) + `,{"b":` + strings.Replace(object(bounded.Names), "{", `{"c":{},`, 1) + `}]}}`, "a.other[1]"},
		{"names in sibling objects", `{"other":[` + object(bounded.Names-2) + `,` + object(bounded.Names-2) + `]}`, ""},
		{"both limits exceeded: the element limit is reported", `{"a":` + object(bounded.Names) + `,"list":` + list(2*half+1) + `}`, "list[16384]"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			var many *bounded.TooMany
			err := bounded.Unmarshal([]byte(tt.text), &thing{}, 0)
			switch {
			case tt.place == "" && err != nil:
				t.Error(err)
			case tt.place != "" && (!errors.As(err, &many) || many.Place != tt.place):
				t.Errorf("got %v, want the place %s", err, tt.place)
			}
		})
	}
}

func TestUnmarshal_LimitAppliesPerObjectAtDepth(t *testing.T) {
	full := `{"list":` + list(bounded.Elements) + `}`
	text := `{"in":{"one":` + full + `,"two":` + full + `}}`
	var got pair
	if err := bounded.Unmarshal([]byte(text), &got, 2); err != nil || len(got.In.Two.List) != bounded.Elements {
		t.Errorf("%d elements, %v", len(got.In.Two.List), err)
	}
	if err := bounded.Unmarshal([]byte(text), &pair{}, 0); err == nil {
		t.Error("two objects were read as one")
	}
}

// Large inputs take the counting code path, which must decode the same values.
func TestUnmarshal_LargeInputDecodesLikeSmall(t *testing.T) {
	const small = `{"list":[{"A":1},{}],"map":{"a":"b","c":""},"nested":[[1],[]],"other":%s}`
	var few, much thing
	if err := bounded.Unmarshal(fmt.Appendf(nil, small, "[]"), &few, 0); err != nil {
		t.Fatal(err)
	}
	if err := bounded.Unmarshal(fmt.Appendf(nil, small, list(bounded.Elements)), &much, 0); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(few, much); diff != "" {
		t.Error(diff)
	}
	twice := strings.Replace(small, `"c":""`, `"a":""`, 1)
	for _, rest := range []string{"[]", list(bounded.Elements), list(bounded.Elements) + "x"} {
		if err := bounded.Unmarshal(fmt.Appendf(nil, twice, rest), &thing{}, 0); err == nil {
			t.Errorf("a duplicate name was accepted next to %d bytes", len(rest))
		}
	}
}
