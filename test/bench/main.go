// Command bench measures what a warm review costs: the real server on a real
// control plane, beside two baselines, over HTTPS on loopback, in one run. It
// prints ratios: absolute figures say more about the machine.
//
// The baselines are (a) controller-runtime's stock admission webhook with a
// handler that allows everything, and (b) a bare HTTPS handler that reads the uid
// and allows, which is the limit. Each server is a process of its own; they are
// loaded by turns, so that whatever else the machine does strikes all alike.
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
	baseline,
	address, certs, profile, before string
}

func main() {
	o := options{}
	flag.IntVar(&o.rounds, "rounds", 41, "turns of each server; medians are printed")
	flag.DurationVar(&o.each, "each", time.Second/4, "length of one turn")
	flag.IntVar(&o.clients, "clients", 0, "clients at once, each with a connection; 0: every case that there is")
	flag.StringVar(&o.before, "before", "", "affinity-webhook of another commit, to be loaded by turns too")
	flag.BoolVar(&o.alone, "alone", false, "compare the handlers alone, without a control plane")
	flag.StringVar(&o.profile, "profile", "", "with -alone: write the processor time of each server to PROFILE.SERVER")
	flag.StringVar(&o.baseline, "serve", "", "be a server: stock, bare or memory")
	flag.StringVar(&o.address, "address", "", "of the baseline")
	flag.StringVar(&o.certs, "certs", "", "directory of the baseline's tls.crt and tls.key")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	run := measure
	switch {
	case o.baseline != "":
		run = func(ctx context.Context, o options) error { return profiled(o, func() error { return serve(ctx, o) }) }
	case o.alone:
		run = alone
	}
	if err := run(ctx, o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// measure starts everything, loads each server by turns, and prints.
func measure(ctx context.Context, o options) (err error) {
	log.SetLogger(logr.Discard())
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
	body, err := warm(ctx, p)
	if err != nil {
		return err
	}
	servers, err := start(ctx, p)
	if err == nil {
		servers.variants, err = variants(ctx, p, o.before)
	}
	if err != nil {
		return err
	}
	for _, component := range []string{controlplane.ControllerManager, controlplane.Scheduler, controlplane.Kwok} {
		if err := cp.Pause(component); err != nil {
			return err
		}
		defer cp.Resume(component) //nolint:errcheck // Stop says what does not end
	}
	if err := compareAll(ctx, o, servers, body); err != nil {
		return err
	}
	if err := memory(ctx, body); err != nil {
		return err
	}
	return scale(ctx)
}
