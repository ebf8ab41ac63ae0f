package install

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

const plantedNamespace = "planted"

// plantedWorkload takes a name, a class and a node selector.
const plantedWorkload = `
apiVersion: apps/v1
kind: Deployment
metadata:
  name: %[1]s
  annotations: {affinity.cozystack.io/class: %[2]s}
spec:
  selector:
    matchLabels: {app: %[1]s}
  template:
    metadata:
      labels: {app: %[1]s}
    spec:
      nodeSelector: {%[3]s}
      containers: [{name: app, image: app}]
`

// The server is the current program, with the flags of 0.15.0.
func TestNewDefaults_StatusListsDeniedWorkloads(t *testing.T) {
	u := newInstaller(t)
	u.installWithOldDefaults(helmProvider)
	startServer(t)
	plantWorkloads(u)
	// The command has only the flags that change, and takes the others from the published settings.
	harness.Holds(t, "the server has published its settings", func() bool {
		return u.shell("kubectl get configmap affinity-webhook-settings -n kube-public --ignore-not-found -o jsonpath={.data}") != ""
	})

	command := statusCommand.FindString(u.checkStopped(resetThenReuse))
	if command == "" {
		t.Fatal("the stop names no status command")
	}
	out := u.shell(command + " || true")
	for name, want := range map[string]bool{"misspelled": true, "contradicting": true, "injectable": false} {
		if got := strings.Contains(out, plantedNamespace+"/"+name+": new Pods would be denied"); got != want {
			t.Errorf("%s says that %s would be denied: %t, want %t:\n%s", command, name, got, want, out)
		}
	}
}

// plantWorkloads creates two Deployments that standard mode denies and one that it admits, until the test ends.
func plantWorkloads(u *installer) {
	t, in := u.t, "--namespace="+plantedNamespace
	u.createEventually(podstream.Manifests + "---\n{apiVersion: v1, kind: Namespace, metadata: {name: " + plantedNamespace + "}}")
	podstream.WaitUntilEnforced(t, cluster.Client, podstream.All())

	t.Cleanup(func() { u.kubectl("delete", "deployments", "--all", in) })
	u.createEventually(fmt.Sprintf(plantedWorkload, "misspelled", "unknown", ""), in)
	u.createEventually(fmt.Sprintf(plantedWorkload, "contradicting", "stream", "kubernetes.io/os: other"), in)
	u.createEventually(fmt.Sprintf(plantedWorkload, "injectable", "stream", ""), in)
	u.kubectl("wait", "--for=jsonpath={.status.replicas}=1", "deployments", "--all", "--timeout=2m", in)
}
