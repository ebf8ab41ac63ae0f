package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/pprof"
	"strconv"
	"syscall"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	ctrlwebhook "sigs.k8s.io/controller-runtime/pkg/webhook"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/harness/fixed"
	"github.com/cozystack/affinityclass/webhook"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file benchmarks the webhook handler on in-memory data, without a control plane.

// inMemory names the server that runs our handler on in-memory data, without a control plane.
const inMemory = "memory"

// compareStandalone compares our handler with the baselines without a control plane. Use it for
// profiling.
func compareStandalone(ctx context.Context, o options) error {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	ca, err := controlplane.NewAuthority("bench")
	if err != nil {
		return err
	}
	pair, err := ca.IssueServing("127.0.0.1")
	if err != nil {
		return err
	}
	if err := errors.Join(os.WriteFile(filepath.Join(dir, "tls.crt"), pair.Cert, 0o600), os.WriteFile(filepath.Join(dir, "tls.key"), pair.Key, 0o600)); err != nil {
		return err
	}
	s := servers{ca: ca.CertPEM(), pids: map[string]int{}}
	for name, url := range map[string]*string{inMemory: &s.ours, stock: &s.stock, bare: &s.bare} {
		server, err := startChildServer(name, dir, o.profile, url)
		if err != nil {
			return err
		}
		s.pids[*url] = server.Process.Pid
		defer func() {
			_ = server.Process.Signal(syscall.SIGINT)
			_ = server.Wait()
		}()
	}
	if err := awaitListeners(ctx, s.ours, s.stock, s.bare); err != nil {
		return err
	}
	set := &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{Name: "web"}}
	body, err := reviewOf(pod(set))
	if err != nil {
		return err
	}
	return compareAll(ctx, o, s, withCachedOwner(body))
}

// startChildServer starts the named server as a child process of this program and stores its URL in
// url.
func startChildServer(name, certs, profile string, url *string) (*exec.Cmd, error) {
	port, err := controlplane.FreePort()
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	address := fmt.Sprintf("127.0.0.1:%d", port)
	*url = "https://" + address
	command := exec.Command(self, "-serve", name, "-address", address, "-certs", certs, "-profile", profile)
	return command, command.Start()
}

// withCPUProfile calls run and, if -profile is set, writes a CPU profile to PROFILE.SERVER.
func withCPUProfile(o options, run func() error) error {
	if o.profile == "" {
		return run()
	}
	file, err := os.Create(o.profile + "." + o.baseline)
	if err != nil {
		return err
	}
	defer file.Close()
	if err := pprof.StartCPUProfile(file); err != nil {
		return err
	}
	defer pprof.StopCPUProfile()
	return run()
}

func serveMemory(ctx context.Context, o options) error {
	api := httptest.NewServer(http.HandlerFunc(ownersAPI))
	defer api.Close()
	reader, err := cluster.New(cluster.Options{Config: &rest.Config{Host: api.URL}, Releases: webRelease()})
	if err != nil {
		return err
	}
	host, port, err := net.SplitHostPort(o.address)
	if err != nil {
		return err
	}
	number, err := strconv.Atoi(port)
	if err != nil {
		return err
	}
	server := ctrlwebhook.NewServer(ctrlwebhook.Options{Host: host, Port: number, CertDir: o.certs})
	server.Register(reviewPath, newValidationHandler(reader))
	return server.Start(ctx)
}

// newValidationHandler returns our Pod validation handler with one in-memory class and the given
// owner reader.
func newValidationHandler(reader *cluster.Reader) http.Handler {
	class := &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "dc1", map[string]string{"topology.kubernetes.io/zone": "dc1"}
	begin := func(namespace string) review.Reads { return reader.Begin(namespace) }
	return webhook.ValidatePod(webhook.Config{
		Reviewer: review.New(begin, fixed.Policies{Policy: policy.New(class)}, review.Options{State: review.NotAsked{}}), Recorder: discardRecorder{},
		Metrics: webhook.NewMetrics(prometheus.NewRegistry()), Limits: webhook.DefaultLimits(), Log: logr.Discard(),
	}, "")
}
