// Command bench measures the cost of a Pod review with warm caches. It runs the real server on a
// real control plane and compares it with two baselines, over HTTPS on loopback. It prints ratios,
// because absolute figures mostly reflect the machine.
//
// The baselines are (a) controller-runtime's stock admission webhook with a handler that allows
// everything, and (b) a bare HTTPS handler that only reads the UID and allows the request. Each
// server is a separate process. They are loaded in alternation, so that background load affects all
// of them equally.
//
// It also measures how long the API server takes to create a Pod with the server, with empty
// webhooks and with CEL policies. -create runs only that comparison, in about a minute.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/platform"
)

type options struct {
	rounds  int
	each    time.Duration
	clients int
	alone   bool
	create  bool
	pods    int
	baseline,
	address, certs, profile, before string
}

func main() {
	o := options{}
	flag.IntVar(&o.rounds, "rounds", 41, "number of rounds; medians are printed")
	flag.DurationVar(&o.each, "each", time.Second/4, "how long each server is loaded in one round")
	flag.IntVar(&o.clients, "clients", 0, "number of concurrent clients, each with its own connection; 0 runs all predefined setups")
	flag.StringVar(&o.before, "before", "", "path of an affinity-webhook binary from another commit to include in the comparison")
	flag.BoolVar(&o.alone, "alone", false, "compare only the handlers, without a control plane")
	flag.BoolVar(&o.create, "create", false, "measure only the time that the API server takes to create a Pod")
	flag.IntVar(&o.pods, "pods", 300, "number of Pods to create for each setup and cluster size")
	flag.StringVar(&o.profile, "profile", "", "with -alone: write a CPU profile of each server to PROFILE.SERVER")
	flag.StringVar(&o.baseline, "serve", "", "run as a server: stock, bare or memory")
	flag.StringVar(&o.address, "address", "", "with -serve: address to listen on")
	flag.StringVar(&o.certs, "certs", "", "with -serve: directory that contains tls.crt and tls.key")
	flag.Parse()
	log.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	run := func(ctx context.Context, o options) error {
		if err := measurePodCreation(ctx, o); err != nil {
			return err
		}
		return measure(ctx, o)
	}
	switch {
	case o.baseline != "":
		run = func(ctx context.Context, o options) error {
			return withCPUProfile(o, func() error { return serve(ctx, o) })
		}
	case o.alone:
		run = compareStandalone
	case o.create:
		run = measurePodCreation
	}
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// measure starts the control plane and the servers, runs all measurements and prints the results.
func measure(ctx context.Context, o options) (err error) {
	cp, err := controlplane.Start(ctx, controlplane.Options{Log: os.Stderr})
	if err != nil {
		return err
	}
	defer func() {
		if stopped := cp.Stop(); err == nil {
			err = stopped
		}
	}()
	p, err := platform.Install(ctx, cp, platform.Options{Flags: withRecords, Env: chartEnv})
	if err != nil {
		return err
	}
	body, err := createWorkload(ctx, p)
	if err != nil {
		return err
	}
	servers, err := startBaselines(ctx, p)
	if err == nil {
		servers.variants, err = startVariants(ctx, p, o.before)
	}
	if err != nil {
		return err
	}
	for _, component := range []string{controlplane.ControllerManager, controlplane.Scheduler, controlplane.Kwok} {
		if err := cp.Pause(component); err != nil {
			return err
		}
		defer cp.Resume(component) //nolint:errcheck // Stop reports any process that does not exit
	}
	if err := compareAll(ctx, o, servers, body); err != nil {
		return err
	}
	if err := measureMemory(ctx, body); err != nil {
		return err
	}
	return measureScaling(ctx)
}
