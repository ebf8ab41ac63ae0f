package soak_test

import (
	"fmt"
	"net/url"
	"testing"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// cluster is a control plane with the default installation, whose two replicas are behind a service.
type cluster struct {
	*platform.Platform
	replicas []*replica
	service  *service
}

// replica is one process of the server. A restart keeps its addresses.
type replica struct {
	name            string
	url             *url.URL
	probes, metrics string
	relay           *relay
}

func startCluster(t *testing.T, seed uint64) *cluster {
	t.Helper()
	ctrl.SetLogger(logr.Discard()) // controller-runtime prints a stack trace if no logger is set.
	// There is no scheduler, because the test checks every node that a Pod could use.
	cp := controlplane.ForTest(t, controlplane.Options{
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager},
	})

	options := platform.Options{}
	installed, err := platform.Install(t.Context(), cp, options)
	objects.Must(t, err)
	c := &cluster{Platform: installed, replicas: []*replica{newReplica(t, platform.Server, installed)}}

	// Both replicas start after the policy exists, so that no request reaches a cache that lacks it.
	createPolicy(t, c)
	objects.Must(t, cp.Restart(t.Context(), platform.Server))
	process, err := installed.Process(t.Context(), platform.Server+"-2", options)
	objects.Must(t, err)
	c.replicas = append(c.replicas, newReplica(t, process.Name, installed))
	objects.Must(t, cp.Run(t.Context(), process))

	c.service = startService(t, cp.CA(), c.replicas, seed)
	webhooks, err := options.Render(t.Context(), "webhook/*")
	objects.Must(t, err)
	objects.Must(t, c.Point(t.Context(), c.service.URL, webhooks...))
	return c
}

// newReplica returns the replica that the platform has defined last. Its process uses the relay from its next start.
func newReplica(t *testing.T, name string, p *platform.Platform) *replica {
	t.Helper()
	address, err := url.Parse(p.URL)
	objects.Must(t, err)
	return &replica{name: name, url: address, probes: p.Probes, metrics: p.Metrics, relay: startRelay(t, p.ControlPlane, name)}
}

func (r *replica) waitUntilReady(t *testing.T) {
	t.Helper()
	check := controlplane.HTTPReady(r.probes+"/readyz", nil)
	harness.Eventually(t, func() error { return check(t.Context()) })
}

func (r *replica) waitUntilUnready(t *testing.T) {
	t.Helper()
	check := controlplane.HTTPReady(r.probes+"/readyz", nil)
	harness.Holds(t, "the replica "+r.name+" fails its readiness probe", func() bool { return check(t.Context()) != nil })
}

// create creates the objects. It retries, because a starved machine can make a healthy webhook time out.
func (c *cluster) create(t *testing.T, list ...client.Object) {
	t.Helper()
	for _, object := range list {
		harness.Eventually(t, func() error {
			err := c.Client.Create(t.Context(), object)
			if client.IgnoreAlreadyExists(err) != nil {
				return fmt.Errorf("create %T %s: %w", object, object.GetName(), err)
			}
			return c.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object)
		})
	}
}

// delete is like create for a deletion.
func (c *cluster) delete(t *testing.T, object client.Object) {
	t.Helper()
	harness.Eventually(t, func() error { return client.IgnoreNotFound(c.Client.Delete(t.Context(), object)) })
}
