package envtest

import (
	"bytes"
	"os/exec"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

const chart = root + "/charts/affinity-webhook"

// programPath returns the path of a binary in bin/.
func programPath(t *testing.T, name string) string {
	t.Helper()
	path, err := controlplane.Binary(name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// renderChart runs helm template on the chart.
func renderChart(t *testing.T, args ...string) []byte {
	t.Helper()
	var problems bytes.Buffer
	command := exec.CommandContext(t.Context(), programPath(t, "helm"), append([]string{"template", "affinity", chart}, args...)...)
	command.Stderr = &problems
	stream, err := command.Output()
	if err != nil {
		t.Fatalf("helm template %v: %v\n%s", args, err, &problems)
	}
	return stream
}
