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
