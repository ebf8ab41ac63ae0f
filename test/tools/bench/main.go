// Command bench measures the admission server and affinityctl on a real API server. Unless a flag selects a part, it
// runs all except -impact, which needs a second program. docs/performance.md describes the method.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

type options struct {
	create, profile, scale bool
	pods, nodes            int
	impactBaseline         string
	statusBaseline         string
	serve, certs           string
}

func main() {
	o := options{}
	flag.BoolVar(&o.create, "create", false, "measure the time that the API server takes to create a Pod")
	flag.BoolVar(&o.profile, "profile", false, "measure only the last part of -create, which compares the recommended profile with a labelled namespace")
	flag.IntVar(&o.pods, "pods", 300, "with -create or -profile: number of Pods for each setup and cluster size")
	flag.BoolVar(&o.scale, "scale", false, "measure the server's startup, status, audit and adopt in a small and a large cluster")
	flag.IntVar(&o.nodes, "nodes", 1000, "with -scale: number of nodes in the large cluster; 100 or less skips it")
	flag.StringVar(&o.statusBaseline, "status", "", "with -scale: compare status of bin/affinityctl with that of this `program`, in the large cluster")
	flag.StringVar(&o.impactBaseline, "impact", "", "compare impact of bin/affinityctl with that of this `program`, on a snapshot of a large idle cluster")
	flag.StringVar(&o.serve, "serve", "", "run the empty webhooks on this address; -create does so in a child process")
	flag.StringVar(&o.certs, "certs", "", "with -serve: directory that contains tls.crt and tls.key")
	flag.Parse()
	log.SetLogger(logr.Discard())
	if err := run(o); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func run(o options) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	if o.statusBaseline != "" && (!o.scale || o.impactBaseline != "") {
		return errors.New("-status needs -scale, and cannot be combined with -impact")
	}

	if o.serve != "" {
		return serveEmptyWebhooks(ctx, o)
	}
	if o.impactBaseline != "" {
		return measureImpact(ctx, o.impactBaseline)
	}

	runsAll := !o.create && !o.profile && !o.scale
	if runsAll || o.create {
		if err := measurePodCreation(ctx, o); err != nil {
			return err
		}
	}
	if runsAll || o.create || o.profile {
		if err := measureProfile(ctx, o); err != nil {
			return err
		}
	}
	if runsAll || o.scale {
		return measureScale(ctx, scaleSize{smallNodes: 100, largeNodes: o.nodes, adoptedWorkloads: 100, runs: 3, pairs: 7}, o.statusBaseline)
	}
	return nil
}
