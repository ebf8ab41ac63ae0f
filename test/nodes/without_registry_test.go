package nodes

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/tools/clientcmd"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

// The test runs make install as the manual shows it for a local cluster: without values,
// and with neither a registry nor cert-manager. testdata/kind stands in for kind.
func TestInstall_WithoutRegistry(t *testing.T) {
	c := connect(t)
	if *clusterDir == "" {
		t.Skip("NOT RUN: the test can load images only into a cluster that it started")
	}
	t.Cleanup(func() { c.removeEverything(t) })

	path := []string{filepath.Join(c.root, "test", "nodes", "testdata"), filepath.Join(c.root, "bin"), os.Getenv("PATH")}
	install := c.command("cmd/release/install.sh", "")
	install.Env = append(install.Environ(),
		"KUBECONFIG="+renameContext(t, "kind-trial"),
		"CLUSTER_DIR="+*clusterDir,
		"PATH="+strings.Join(path, ":"))
	_, err := output(install)
	objects.Must(t, err)
	c.waitForRollout(t)

	for _, pod := range c.pods(t, namespace) {
		if image := pod.Spec.Containers[0].Image; !strings.HasPrefix(image, "localhost/") {
			t.Errorf("replica %s runs %s, which is not from the archive", pod.Name, image)
		}
	}
	c.apply(t, podstream.Manifests)
	podstream.WaitUntilEnforced(t, c, podstream.All())
}

// renameContext returns a copy of the cluster's kubeconfig, in which the current context has another name.
func renameContext(t *testing.T, name string) string {
	config, err := clientcmd.LoadFromFile(*kubeconfig)
	objects.Must(t, err)
	config.Contexts[name] = config.Contexts[config.CurrentContext]
	config.CurrentContext = name

	file := filepath.Join(t.TempDir(), "kubeconfig")
	objects.Must(t, clientcmd.WriteToFile(*config, file))
	return file
}
