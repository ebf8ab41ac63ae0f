package clusterwide_test

import (
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// stillStarting matches the errors of an API server that does not listen yet, or has not loaded its own caches.
const stillStarting = `connection refused|connection reset|TLS handshake timeout|EOF$|not yet ready to handle request|cannot create resource "pods"`

// The API server listens before it has loaded the policies, their parameters and the RBAC rules. An admin's request
// needs no RBAC rule, so it reaches the policy earlier than that of a user.
func TestWait_HoldsFromTheFirstRequestOfAnAPIServer(t *testing.T) {
	installed, err := platform.Install(t.Context(), controlplane.ForTest(t, controlplane.Options{Components: controlplane.APIOnly()}), platform.Options{})
	objects.Must(t, err)
	c := cluster{installed}
	c.expect(t, 0, "created", "", "kubectl apply -f testdata/policy.yaml")
	c.createNamespace(t, "guest", "")
	c.await(t, 0, "pool=<general>", pod("guest", "p", ""), selector)
	podstream.WaitUntilPodsWouldWait(t, c.Client, "guest")

	restarts := draws.Size(1, 12)
	t.Run("the server is up", func(t *testing.T) {
		for range restarts {
			c.checkAPIServerStart(t, `^admitted to pool "general"$`)
		}
	})
	objects.Must(t, c.ControlPlane.Kill(platform.Server))
	t.Run("the server is down", func(t *testing.T) {
		for range restarts {
			c.checkAPIServerStart(t, waits)
		}
	})
}

// checkAPIServerStart restarts the API server under a stream of Pods. Each response must match want or stillStarting.
func (c cluster) checkAPIServerStart(t *testing.T, want string) {
	const (
		sendersPerUser = 2 // one request can block while the API server waits for a cache
		minResponses   = 20
	)
	groups := map[string]string{"admin": "system:masters", "developer": "developers"}
	body, err := json.Marshal(decode[corev1.Pod](t, pod("guest", "p", "")))
	objects.Must(t, err)
	objects.Must(t, c.ControlPlane.Kill(controlplane.APIServer))

	var (
		senders    sync.WaitGroup
		mu         sync.Mutex
		wanted     = map[string]int{} // by user
		unexpected = map[string]int{} // by user and response
	)
	isWanted, isStarting := regexp.MustCompile(want).MatchString, regexp.MustCompile(stillStarting).MatchString
	ctx, cancel := context.WithCancel(t.Context())
	defer func() {
		cancel()
		senders.Wait()
		for response, count := range unexpected {
			t.Errorf("%d times, %s; want %q", count, response, want)
		}
	}()
	for user, group := range groups {
		config, err := c.ControlPlane.ConfigFor(user, group)
		objects.Must(t, err)
		config.WarningHandler = rest.NoWarnings{}
		clients, err := kubernetes.NewForConfig(config)
		objects.Must(t, err)

		for range sendersPerUser {
			senders.Go(func() {
				for range time.Tick(5 * time.Millisecond) { // leaves the API server some CPU while connections are refused
					response := sendPod(ctx, clients, body)
					if ctx.Err() != nil {
						return
					}
					mu.Lock()
					switch {
					case isWanted(response):
						wanted[user]++
					case !isStarting(response):
						unexpected[user+" got: "+response]++
					}
					mu.Unlock()
				}
			})
		}
	}

	objects.Must(t, c.ControlPlane.Restart(t.Context(), controlplane.APIServer))
	mu.Lock()
	clear(wanted)
	mu.Unlock()
	harness.Holds(t, "the ready API server has answered both users", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return wanted["admin"] >= minResponses && wanted["developer"] >= minResponses
	})
}

// sendPod sends one dry run without a retry, and describes the response.
func sendPod(ctx context.Context, clients kubernetes.Interface, body []byte) string {
	var admitted corev1.Pod
	err := clients.CoreV1().RESTClient().Post().Namespace("guest").Resource("pods").Param("dryRun", "All").
		SetHeader("Content-Type", "application/json").Body(body).MaxRetries(0).Do(ctx).Into(&admitted)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("admitted to pool %q", admitted.Spec.NodeSelector["pool"])
}
