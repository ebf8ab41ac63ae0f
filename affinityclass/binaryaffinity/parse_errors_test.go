package binaryaffinity_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
)

func TestParse_NamesPathAndMistake(t *testing.T) {
	for _, test := range []struct{ value, path, detail string }{
		{`web`, "", `is not JSON`},
		{`["web"]`, "", `must be a JSON object, not a list`},
		{`{} {}`, "", `nothing may follow the JSON object`},
		{`{"prefer_with_tag": [], "prefer_with_tag": []}`, ".prefer_with_tag", `duplicate key`},
		{`{"prefer_with_tag": "web"}`, ".prefer_with_tag", `must be a list of tags, not a string`},
		{`{"prefer_with_tag": ["web", 1]}`, ".prefer_with_tag[1]", `must be a tag, is a number`},
		{`{"prefer_with_tag": ["a/b"]}`, ".prefer_with_tag[0]", `is not a tag`},
		{`{"require_with_tag": ["a"], "require_without_tag": ["a"]}`, ".require_without_tag[0]", `the tag is in both require_with_tag and require_without_tag`},
		{`{"require_with_tags": ["web"]}`, "[require_with_tags]", `did you mean "require_with_tag"?`},
		{`{"prefer_with_tag": ["a"], "b": 5}`, "[b]", `weights and binary affinity keywords cannot be mixed`},
		{`{"db": 0.5}`, "[db]", `a weight must be an integer`},
	} {
		_, errs := binaryaffinity.Parse(test.value, at())
		if len(errs) == 0 {
			t.Errorf("%s is accepted", test.value)
			continue
		}
		if want := at().String() + test.path; errs[0].Field != want || !strings.Contains(errs[0].Detail, test.detail) {
			t.Errorf("%s is rejected at %s with %q, want %s and %q", test.value, errs[0].Field, errs[0].Detail, want, test.detail)
		}
	}
}
