package delivery_test

import (
	"testing"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// FuzzDeliver delivers a class to arbitrary user input, including a forged record. The result must
// be valid JSON, and it must be possible to replace the class and then remove it.
func FuzzDeliver(f *testing.F) {
	const places = "{a.nodeSelector: nodeSelector, affinity: affinity, t: tolerations}"
	const record = `{"class":{"affinityClass":"dc1","nodeSelector":{"a":"b"}},"places":[{"path":["a","nodeSelector"],"part":"nodeSelector"}]}`
	for _, form := range []string{"", "values", "postRenderer", "none"} {
		for _, at := range []string{"", places} {
			f.Add(form, at, `{"a":{"nodeSelector":{"a":"b"}},"t":[{"key":"k"}],"affinity":{"nodeAffinity":{}}}`, `[{"kustomize":{}}]`, record)
		}
	}
	f.Fuzz(func(t *testing.T, form, places, values, renderers, record string) {
		by, err := delivery.Config{}.For("chart", map[string]string{delivery.FormAnnotation: form, delivery.ValuesAnnotation: places})
		r := delivery.Release{Values: jsontext.Value(values), PostRenderers: jsontext.Value(renderers), Record: record}
		valid := func(text jsontext.Value) bool { return len(text) == 0 || text.IsValid() }
		if err != nil || !valid(r.Values) || !valid(r.PostRenderers) {
			return
		}
		for _, class := range []jsontext.Value{fullClass(t), zoneClass(t, "dc1"), nil} {
			if r, _ = by.Deliver(r, class); !valid(r.Values) || !valid(r.PostRenderers) {
				t.Fatalf("given %s: %+v", class, r)
			}
		}
		if r.Record != "" {
			t.Errorf("a record is left: %s", r.Record)
		}
	})
}
