package state

import (
	"slices"
	"testing"

	"github.com/go-json-experiment/json/jsontext"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	serializer "k8s.io/apimachinery/pkg/runtime/serializer/json"
	"k8s.io/client-go/kubernetes/scheme"
)

func TestInspect_UnknownFields(t *testing.T) {
	for _, tt := range []struct {
		name, text string
		want       []Finding
		wantErr    bool
	}{
		{name: "custom unmarshalers, maps and lists", text: `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","labels":{"a":"b"},"creationTimestamp":null},
			"spec":{"replicas":2,"strategy":{"rollingUpdate":{"maxSurge":"25%"}},"template":{"spec":{"containers":[
			{"name":"main","resources":{"limits":{"cpu":"1","memory":"64Mi"}},"livenessProbe":{"httpGet":{"port":80}}}]}}}}`},
		{name: "unknown field", text: `{"spec":{"template":{"spec":{"nodeSelectr":{}}}}}`,
			want: []Finding{{Path: "spec.template.spec.nodeSelectr", Problem: UnknownField, Near: "nodeSelector"}}},
		{name: "unknown field in a list", text: `{"spec":{"template":{"spec":{"containers":[{},{"nam":"a"}]}}}}`,
			want: []Finding{{Path: "spec.template.spec.containers[1].nam", Problem: UnknownField, Near: "name"}}},
		{name: "wrong case", text: `{"Spec":{}}`, want: []Finding{{Path: "Spec", Problem: UnknownField, Near: "spec"}}},
		{name: "truncated", text: `{"spec":{"template":`, wantErr: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			got, err := Inspect(appsv1.SchemeGroupVersion.WithKind("Deployment"), []byte(tt.text))
			if !slices.Equal(got, tt.want) || (err != nil) != tt.wantErr {
				t.Errorf("got %v, %v; want %v, error: %t", got, err, tt.want, tt.wantErr)
			}
		})
	}
}

// FuzzInspect checks that Inspect reports the same unknown fields as the API server's strict
// serializer.
func FuzzInspect(f *testing.F) {
	for _, seed := range []string{`{}`, `{"Spec":{}}`, `{"spec":{"nodeSelectr":{},"nodeSelector":{"a":"b"}}}`, `{"sp\u0065c":null}`,
		`{"metadata":{"labels":{"a":"b"},"managedFields":[{"fieldsV1":{"f:a":{}}}]},"spec":{"volumes":[{"name":"v","emptyDir":{"sizeLimit":"1"}}],"containers":[{"nam":"a"},{"livenessProbe":{"httpGet":{"port":80}}}]}}`} {
		f.Add([]byte(seed))
	}
	kind := Pod.WithVersion("v1")
	theirs := serializer.NewSerializerWithOptions(serializer.DefaultMetaFactory, scheme.Scheme, scheme.Scheme, serializer.SerializerOptions{Strict: true})
	f.Fuzz(func(t *testing.T, text []byte) {
		_, as, err := theirs.Decode(text, &kind, &corev1.Pod{})
		strict, is := runtime.AsStrictDecodingError(err)
		if err != nil && !is || *as != kind || !jsontext.Value(text).IsValid() { // not a Pod, or duplicate fields, which package manifest reports
			return
		}
		var want, got []string
		if is {
			for _, each := range strict.Errors() {
				want = append(want, each.Error())
			}
		}
		findings, err := Inspect(kind, text)
		for _, finding := range findings {
			finding.Near = ""
			got = append(got, finding.String())
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("%q, %v; the API server finds %q", got, err, want)
		}
	})
}
