package clusterwide_test

import (
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

func TestRecovery_EndsTheBackoffInEveryMode(t *testing.T) {
	c := startWaiting(t)
	c.createNamespace(t, "strict", "labels: {affinity.cozystack.io/enforce: deny}")
	c.expect(t, 0, "deny mode would reject all new Pods in [^;]*strict", "", "affinityctl status -o json")
	c.expect(t, 0, "outage +OK +without the server: no new Pods in ", "", "affinityctl status")

	var blocked []*metav1.PartialObjectMetadata
	for name, fault := range map[string]struct{ begin, end func() }{
		"same-leader": {func() { c.pointWebhooks(t, "webhook/*", blockedPort) }, func() { c.pointWebhooks(t, "webhook/*", c.URL) }},
		"new-leader": {
			func() { objects.Must(t, c.ControlPlane.Terminate(platform.Server)) },
			func() { objects.Must(t, c.ControlPlane.Restart(t.Context(), platform.Server)) },
		},
	} {
		fault.begin()
		c.await(t, 1, waits, pod("storage", "p", ""), dryRun)
		blocked = nil
		for _, kind := range []string{"ReplicaSet", "StatefulSet", "DaemonSet"} {
			blocked = append(blocked, c.createInBackoff(t, kind, "storage", name), c.createInBackoff(t, kind, "strict", name))
		}

		fault.end()
		for _, w := range blocked {
			c.awaitNodes(t, w.Namespace, w.Name, "spare")
			c.await(t, 0, "^1$", "", "kubectl get -o jsonpath={.status.observedGeneration} -n "+w.Namespace+" "+w.Kind+"/"+w.Name)
		}
	}

	t.Run("the server can change nothing else", func(t *testing.T) {
		config, err := c.ControlPlane.ConfigFor(platform.Account)
		objects.Must(t, err)
		server, err := client.New(config, client.Options{})
		objects.Must(t, err)

		for _, patch := range []string{
			`{"status":{"observedGeneration":9}}`,
			`{"status":{"observedGeneration":null,"conditions":[{"type":"Forged","status":"True"}]}}`,
			`{"status":{"observedGeneration":null},"metadata":{"labels":{"a":"b"}}}`,
		} {
			for _, w := range blocked {
				err := server.Status().Patch(t.Context(), w, client.RawPatch(types.MergePatchType, []byte(patch)))
				if !strings.Contains(fmt.Sprint(err), "may only clear") {
					t.Errorf("the server's patch %s of a %s: got %v, want a denial by the guard", patch, w.Kind, err)
				}
			}
		}
	})
}

// createInBackoff creates a workload during an outage, and prolongs its backoff as the changes of a terminating Pod do.
func (c cluster) createInBackoff(t *testing.T, kind, namespace, prefix string) *metav1.PartialObjectMetadata {
	t.Helper()
	name := prefix + "-" + strings.ToLower(kind)
	c.expect(t, 0, "created", workload(kind, namespace, name, "nodeSelector: {pool: spare}"), create)
	return c.prolongBackoff(t, kind, namespace, name)
}
