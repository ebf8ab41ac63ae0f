package main

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

const describedReason = `
// Broken means that the Pod violates
// its class. See docs/concepts.md#which-class-applies.
//
// This paragraph is only for readers of the source.
//
// Code: 409, 403.
//
//reference:table reasons
const Broken Reason = "Broken"
`

func renderSource(declarations string) (string, error) {
	repository := fstest.MapFS{
		"test/tools/reference/pages/page.md.tmpl": {Data: []byte(`{{table "reasons" "Reason" "Code" "Meaning"}}` + "\n\n{{names `reasons`}}\n\n{{metrics}}")},
		"docs/concepts.md":                        {Data: []byte("# Concepts\n\n## Which class applies\n")},
		"webhook/source.go":                       {Data: []byte("package webhook\n" + describedReason + declarations)},
	}
	for _, directory := range productDirectories {
		repository[directory+"/README"] = &fstest.MapFile{}
	}
	pages, err := renderPages(repository)
	_, page, _ := strings.Cut(pages["page.md"], "\n")
	return page, err
}

func TestRenderPages_FillsTablesFromSource(t *testing.T) {
	got, err := renderSource(`
const copyOfBroken review.Reason = "Broken"

var reads = prometheus.NewCounterVec(prometheus.CounterOpts{
	Name: "reads_total",
	// Cache hits do not count.
	Help: "Reads.",
}, []string{"kind", "result"})

var age = prometheus.NewDesc("age_seconds", "Age.", nil, nil)
`)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.ReplaceAll(`| Reason | Code | Meaning |
|---|---|---|
| 'Broken' | <a id="409-broken"></a><a id="403-broken"></a>409, 403 | The Pod violates its class. See [Which class applies](../concepts.md#which-class-applies). |

'Broken'

| Metric | Meaning |
|---|---|
| 'age_seconds' | Age. |
| 'reads_total{kind,result}' | Reads. Cache hits do not count. |`, "'", "`")
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("page (-want +got):\n%s", diff)
	}
}

func TestRenderPages_FailsWithoutDescription(t *testing.T) {
	for name, test := range map[string]struct{ source, want string }{
		"reason":        {`const New review.Reason = "New"`, "New is on no page"},
		"result":        {`const ResultNew Result = "New"`, "New is on no page"},
		"key":           {`const key = "affinity.cozystack.io/new"`, "affinity.cozystack.io/new is on no page"},
		"no comment":    {"// Reasons.\n//reference:table reasons\nconst (\nNew Reason = \"New\"\n)", "New has no description"},
		"no code":       {"// New means that it is new.\n//reference:table reasons\nconst New Reason = \"New\"", `lacks "Code: ..."`},
		"unknown table": {"// New means that it is new.\n//reference:table other\nconst New Reason = \"New\"", `has the table "other"`},
		"metric":        {`var m = prometheus.NewCounter(prometheus.CounterOpts{Name: "new_total"})`, "needs a name and a help text"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := renderSource(test.source)
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got the error %v, want one with %q", err, test.want)
			}
		})
	}
}
