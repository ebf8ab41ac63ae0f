package main

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

func TestAdoptTakesNoFirstStepThatRefusesWhatRuns(t *testing.T) {
	const namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: cdi}}\n---\n"
	for _, tt := range []struct {
		name, world, forbidden, want string
		code                         int
	}{
		{"nothing", "", "", "Next: ", 0},
		{"a value that cannot be read", "{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: cdi, annotations: {affinity.cozystack.io/binary: '{'}}}", "", "in every mode", 1},
		{"releases that were not read", "", "helmreleases", "in every mode", 1},
		{"exemptions that were not read", "", "affinityexemptions", "list affinityexemptions", 4},
		{"an account of it is exempt", spared + sparesImporters, "", "AffinityExemption importers", 1},
		{"no webhook can be asked there", "{apiVersion: v1, kind: Namespace, metadata: {name: cdi, labels: {cozystack.io/system: 'true'}}}", "", "never governed", 2},
	} {
		cluster := apiserver.New(t, namespace+tt.world)
		cluster.Forbid(tt.forbidden)
		code, out, errs := invoke(t, "", "adopt", "cdi", "--kubeconfig", cluster.Kubeconfig(t, ""))
		if code != tt.code || !strings.Contains(out+errs, tt.want) {
			t.Errorf("%s: exit code %d: %s%s", tt.name, code, out, errs)
		}
	}
}
