package nodes

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// run.sh sets these flags. The cluster comes only from a flag, never from the environment.
var (
	kubeconfig = flag.String("cluster", "", "kubeconfig of the cluster to test")
	repository = flag.String("repository", "", "registry path to push the images to")
	previous   = flag.String("previous", "", "checkout of the release to upgrade from")
	clusterDir = flag.String("cluster-dir", "", "directory of the cluster, if cluster.sh started it")
)

const (
	namespace = platform.Namespace
	release   = platform.Server
	replicas  = 2
	// waitTimeout is generous, but shorter than the five minutes for which a Pod stays on a failed node by default.
	waitTimeout = 4 * time.Minute
)

// cluster is the cluster under test.
type cluster struct {
	client.Client
	root string // of the project
	env  []string
}

func connect(t *testing.T) *cluster {
	t.Helper()
	if *kubeconfig == "" {
		t.Skip("no cluster was given; run make test-nodes")
	}
	ctrllog.SetLogger(logr.Discard())
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	objects.Must(t, err)
	config.QPS = -1
	c := &cluster{}
	c.Client, err = client.New(config, client.Options{})
	objects.Must(t, err)
	c.root, err = controlplane.Root()
	objects.Must(t, err)
	// Helm's own variables could name another cluster.
	c.env = slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "HELM_") })
	c.env = append(c.env, "KUBECONFIG="+*kubeconfig, "KUBECACHEDIR="+t.TempDir(), "HELM_NAMESPACE="+namespace, "INSTALL_NAMESPACE="+namespace,
		"PATH="+filepath.Join(c.root, "bin")+":"+os.Getenv("PATH"))
	return c
}

// command returns the command for a program of the project, such as bin/helm. It has no context,
// because it also runs during cleanup.
func (c *cluster) command(program string, args ...string) *exec.Cmd {
	command := exec.Command(filepath.Join(c.root, program), args...)
	command.Env = c.env
	return command
}

// output runs a command and returns its standard output. An error includes its standard error.
func output(command *exec.Cmd) (string, error) {
	var stderr bytes.Buffer
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", command, err, &stderr)
	}
	return string(out), nil
}

func (c *cluster) run(t *testing.T, program string, args ...string) string {
	t.Helper()
	out, err := output(c.command(program, args...))
	objects.Must(t, err)
	return out
}

func (c *cluster) kubectl(t *testing.T, args ...string) string {
	t.Helper()
	return c.run(t, "bin/kubectl", args...)
}

// apply retries, because the API server may not have loaded the chart's CRDs yet.
func (c *cluster) apply(t *testing.T, manifests string) {
	t.Helper()
	waitUntil(t, "the manifests are applied", func() error {
		command := c.command("bin/kubectl", "apply", "--filename=-")
		command.Stdin = strings.NewReader(manifests)
		_, err := output(command)
		return err
	})
}

// helm runs a Helm command on the release, and waits for the rollout.
func (c *cluster) helm(t *testing.T, verb string, args ...string) {
	t.Helper()
	c.run(t, "bin/helm", append([]string{verb, release}, args...)...)
	c.waitForRollout(t)
}

// fault runs an action of cluster.sh.
func (c *cluster) fault(t *testing.T, args ...string) {
	t.Helper()
	c.run(t, "test/nodes/cluster.sh", append([]string{*clusterDir}, args...)...)
}

func waitUntil(t *testing.T, what string, check func() error) {
	t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(t.Context(), 500*time.Millisecond, waitTimeout, true, func(context.Context) (bool, error) {
		last = check()
		return last == nil, nil
	})
	if err != nil {
		t.Fatalf("timed out waiting until %s: %v", what, last)
	}
}

func (c *cluster) pods(t *testing.T, namespace string) []corev1.Pod {
	t.Helper()
	var list corev1.PodList
	objects.Must(t, c.List(t.Context(), &list, client.InNamespace(namespace)))
	return list.Items
}

// readySince returns when a Pod last became ready, or the zero time if it is not ready.
func readySince(pod *corev1.Pod) time.Time {
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodReady && condition.Status == corev1.ConditionTrue {
			return condition.LastTransitionTime.Time
		}
	}
	return time.Time{}
}

// waitForRollout waits until all replicas are current and ready, and the old ones have exited.
func (c *cluster) waitForRollout(t *testing.T) {
	t.Helper()
	waitUntil(t, "the rollout is complete", func() error {
		d := &appsv1.Deployment{}
		objects.Must(t, c.Get(t.Context(), client.ObjectKey{Namespace: namespace, Name: release}, d))
		updated := d.Status.ObservedGeneration == d.Generation && d.Status.UpdatedReplicas == replicas
		pods := c.pods(t, namespace)
		if !updated || len(pods) != replicas {
			return fmt.Errorf("%d Pods exist, and the Deployment has the status %+v", len(pods), d.Status)
		}
		for _, pod := range pods {
			if pod.DeletionTimestamp != nil || readySince(&pod).IsZero() {
				return fmt.Errorf("replica %s is terminating or not ready: %+v", pod.Name, pod.Status)
			}
		}
		return nil
	})
}

// pushPrevious builds and pushes the images of the previous release, and returns the Helm flag that selects its server.
func (c *cluster) pushPrevious(t *testing.T) string {
	t.Helper()
	platforms := strings.Fields(c.kubectl(t, "get", "nodes", "--selector=kubernetes.io/os=linux",
		"--output=jsonpath={range .items[*]}linux/{.status.nodeInfo.architecture} {end}"))
	slices.Sort(platforms)
	command := c.command("bin/release", append([]string{"push", *repository}, slices.Compact(platforms)...)...)
	command.Dir = *previous
	out, err := output(command)
	objects.Must(t, err)
	var tag, digest string
	_, err = fmt.Sscanf(out, release+" %s %s", &tag, &digest)
	objects.Must(t, err)
	return imageFlag(*repository+"/"+release, tag, digest)
}

func imageFlag(repository, tag, digest string) string {
	return fmt.Sprintf("--set-string=image.repository=%s,image.tag=%s,image.digest=%s", repository, tag, digest)
}
