package workload_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/workload"
)

// The schema of a Pod's scheduling fields, as CRD generators emit it.
const constraints = `nodeSelector: {type: object, additionalProperties: {type: string}}, tolerations: {type: array},
  affinity: {type: object, properties: {nodeAffinity: {type: object}}}`

func TestOfDefinition_InfersRoles(t *testing.T) {
	role := func(at string, pod ...string) workload.Role {
		return workload.Role{At: at, Pod: pod, NodeSelector: []string{"nodeSelector"}, NodeAffinity: []string{"affinity.nodeAffinity"}, Tolerations: []string{"tolerations"}}
	}
	for _, tt := range []struct {
		name, spec string
		want       []workload.Role
	}{
		{"the spec itself", `{properties: {` + constraints + `}}`, []workload.Role{role("spec")}},
		{"list elements", `{properties: {pools: {type: array, items: {properties: {` + constraints + `}}}}}`, []workload.Role{role("spec.pools[]")}},
		{"map values", `{properties: {pools: {additionalProperties: {properties: {` + constraints + `}}}}}`, []workload.Role{role("spec.pools.*")}},
		{"required fields", `{required: [template], properties: {template: {required: [spec], properties: {spec: {properties: {` + constraints + `}}}}}}`, []workload.Role{role("spec", "template.spec")}},
		{"optional fields", `{properties: {template: {properties: {spec: {properties: {` + constraints + `}}}}}}`, []workload.Role{role("spec.template.spec")}},
		{"a template without a schema", `{properties: {podTemplate: {type: object, x-kubernetes-preserve-unknown-fields: true}}}`, []workload.Role{role("spec", "podTemplate.spec")}},
		{"an unrelated field named affinity", `{properties: {affinity: {type: string}, additional: {additionalProperties: false}}}`, nil},
	} {
		t.Run(tt.name, func(t *testing.T) {
			crd, err := yaml.YAMLToJSON([]byte(`{spec: {group: example.org, names: {kind: Cache}, versions: [{storage: false}, {storage: true, schema: {openAPIV3Schema: {properties: {spec: ` + tt.spec + `}}}}]}}`))
			if err != nil {
				t.Fatal(err)
			}
			got, err := workload.OfDefinition(crd)
			if err != nil || got.Kind != "Cache" {
				t.Fatalf("%+v, %v", got, err)
			}
			if diff := cmp.Diff(tt.want, got.Roles); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
