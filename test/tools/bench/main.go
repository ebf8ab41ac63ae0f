// Command bench measures the admission server and affinityctl on a real API server, and affinityctl on generated
// snapshots. Unless a flag selects a part, it runs all. docs/performance.md describes the method.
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
	shapes                 shapeOptions
	statusBaseline         string
	serve, certs           string
}

func main() {
	o := options{}
	flag.BoolVar(&o.create, "create", false, "measure the time that the API server takes to create a Pod")
	flag.BoolVar(&o.profile, "profile", false, "measure only the last part of -create, which compares the default installation with a labelled namespace")
	flag.IntVar(&o.pods, "pods", 300, "with -create or -profile: number of Pods for each setup and cluster size")
	flag.BoolVar(&o.scale, "scale", false, "measure the server's startup, status, audit and adopt in a small and a large cluster")
	flag.IntVar(&o.nodes, "nodes", 1000, "with -scale: number of nodes in the large cluster; 100 or less skips it")
	flag.StringVar(&o.statusBaseline, "status", "", "with -scale: compare status of bin/affinityctl with that of this `program`, in the large cluster")
	flag.StringVar(&o.shapes.names, "shapes", "", "measure affinityctl on snapshots of these comma-separated `shapes`, or of all; this needs no control plane")
	flag.StringVar(&o.shapes.sizes, "sizes", "100,1000", "with -shapes: comma-separated `numbers` of nodes")
	flag.StringVar(&o.shapes.commands, "commands", "all", "with -shapes: comma-separated `names` of the commands to measure")
	flag.StringVar(&o.shapes.program, "program", "bin/affinityctl", "with -shapes: the `program` to measure")
	flag.StringVar(&o.shapes.keep, "keep", "", "with -shapes: leave the snapshots and reports in this `directory`")
	flag.Uint64Var(&o.shapes.seed, "seed", 1, "with -shapes: seed of the generated clusters")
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
	if o.statusBaseline != "" && !o.scale {
		return errors.New("-status needs -scale")
	}

	if o.serve != "" {
		return serveEmptyWebhooks(ctx, o)
	}

	runsAll := !o.create && !o.profile && !o.scale && o.shapes.names == ""
	if runsAll || o.shapes.names != "" {
		if err := measureShapes(ctx, os.Stdout, o.shapes); err != nil {
			return err
		}
	}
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
