package bounded_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

func TestYAMLToJSON_AliasLimit(t *testing.T) {
	var doubled strings.Builder
	doubled.WriteString("a0: &a0 [x]\n")
	for i := range 80 {
		fmt.Fprintf(&doubled, "a%d: &a%d [*a%d, *a%d]\n", i+1, i+1, i, i)
	}
	repeat := func(long, times int) string {
		return "a: &a " + strings.Repeat("x", long) + "\nb: [" + strings.Repeat("*a,", times) + "*a]\n"
	}
	for _, tt := range []struct {
		name, text, want string // want: the JSON; empty: refused
	}{
		{"ordinary use of aliases", "small: &small {cpu: 1}\na: *small\nb: {<<: *small, gpu: 2}\n", `{"a":{"cpu":1},"b":{"cpu":1,"gpu":2},"small":{"cpu":1}}`},
		{"& and * inside strings", `{a: "x & y", b: "* * * * *"}`, `{"a":"x \u0026 y","b":"* * * * *"}`},
		{"a long string many times", repeat(16<<10, 100), ""},
		{"a short one very many times", repeat(1, bounded.Elements), ""},
		{"aliases of aliases", doubled.String(), ""},
		{"an alias of itself", "a: &a [*a]\n", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			for name, read := range map[string]func([]byte) ([]byte, error){"": bounded.YAMLToJSON, "strict": bounded.YAMLToJSONStrict} {
				got, err := read([]byte(tt.text))
				if string(got) != tt.want || (err == nil) != (tt.want != "") {
					t.Errorf("%s: got %.80s, %v", name, got, err)
				}
			}
		})
	}
	if _, err := bounded.YAMLToJSON([]byte(repeat(16<<10, 60))); err != nil {
		t.Errorf("within the bound: %v", err)
	}
}
