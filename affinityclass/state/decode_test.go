package state

import (
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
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
