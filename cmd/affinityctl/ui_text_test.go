package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/page"
)

// A form has a MiB, and behind a proxy it is read before any right is asked for.
func TestATextThatThePageIsGivenStandsForLittleMore(t *testing.T) {
	o := &uiOptions{commonFlags: newFlags(), say: func(string) {}}
	o.files = []string{dump}
	const node = "{apiVersion: v1, kind: Node, metadata: {name: node-a, labels: {a: b}}}\n"
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	if _, err := io.WriteString(packer, node); errors.Join(err, packer.Close()) != nil {
		t.Fatal(err)
	}
	var repeated string
	for i := range 8 {
		repeated += fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: n%d}, spec: {podCIDRs: [&a %s%s]}}\n---\n", i, strings.Repeat("a", 8000), strings.Repeat(", *a", 100))
	}
	pod := func(more string) string {
		return `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"containers":[{"name":"c","args":[` + more + `"a"]}]}}`
	}
	impact, preview := []string{"impact", "--filename=-"}, []string{"preview", "--filename=-", "--replicas=100"}
	for _, tt := range []struct {
		name       string
		verb       []string
		text, want string
	}{
		{"a node", impact, node, ""},
		{"gzip", impact, packed.String(), "standard input"},
		{"aliases in many documents", impact, repeated, "stands for more than"},
		{"many values", impact, "{apiVersion: v1, kind: Node, metadata: {name: a}, spec: {podCIDRs: [a" + strings.Repeat(",a", 40_000) + "]}}", "values"},
		{"copies", preview, pod(""), ""},
		{"copies of many values", preview, pod(strings.Repeat(`"a",`, 1500)), "too many to place at once"},
		{"copies of a long one", preview, pod(`"` + strings.Repeat("a", 300<<10) + `",`), "too many to place at once"},
	} {
		answer := o.Ask(t.Context(), page.User{}, tt.verb, tt.text)
		if (answer.Report != nil) != (tt.want == "") || !strings.Contains(answer.Error, tt.want) {
			t.Errorf("%s: answered %t, %.200q", tt.name, answer.Report != nil, answer.Error)
		}
	}
}
