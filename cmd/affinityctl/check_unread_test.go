package main

import (
	"strings"
	"testing"
)

func TestCheckPassesNothingThatItHasNotRead(t *testing.T) {
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: tenant-acme}}"
	for _, tt := range []struct {
		name, input, want string
		code              int
	}{
		{"the refusal of an API server", "{apiVersion: v1, kind: Status, message: forbidden}", "the API server answered", 2},
		{"items, which kubectl applies in the place of any object", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}, items: [" + pod + "]}", "has items and is no List", 2},
		{"a tenant's namespace that is only named", pod, "its tenant may refuse it", 1},
	} {
		if code, out, errs := invoke(t, tt.input, "check", "-f", "-"); code != tt.code || !strings.Contains(out+errs, tt.want) {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}

func TestCheckPassesNoPodThatNoReviewWouldRead(t *testing.T) {
	pod := `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"tolerations":[{}` + strings.Repeat(",{}", 20_000) + "]}}"
	if code, out, errs := invoke(t, pod, "check", "-f", "-"); code != 2 || !strings.Contains(errs, "spec.tolerations[") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestADefinitionThatShowsNothingHidesNoPods(t *testing.T) {
	open := write(t, `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: caches.a.org}, spec: {group: a.org, names: {kind: Cache},
  versions: [{name: v1, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`)
	for spec, want := range map[string]int{"{size: 1}": 0, "{nodeSelector: {a: b}}": 1} {
		if code, out, errs := invoke(t, "{apiVersion: a.org/v1, kind: Cache, metadata: {name: a}, spec: "+spec+"}", "check", "-f", "-", "--crds", open); code != want {
			t.Errorf("%s: exit code %d: %s%s", spec, code, out, errs)
		}
	}
}

// It is let in, and will be refused when its gate goes.
func TestAPipelineIsToldOfWhatBreaksItsClassBehindAGate(t *testing.T) {
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {schedulingGates: [{name: queue}]}}"
	for format, want := range map[string]string{"github": "::warning ", "sarif": `"level": "warning"`, "junit": "<system-out>warning: "} {
		code, out, errs := invoke(t, pod, "check", "-f", "-", "--classes", "testdata/classes.yaml", "--class", "dc1", "-o", format)
		if code != 0 || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s%s", format, code, out, errs)
		}
	}
}
