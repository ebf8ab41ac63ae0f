package main

import (
	"context"
	"path/filepath"

	"github.com/cozystack/affinityclass/test/platform"
)

// This file starts the admission server in each of the configurations that the benchmark measures.

// chartEnv is the environment that the chart sets for the server.
var chartEnv = []string{"MEMORY_LIMIT=536870912"}

// withRecords enables placement records on the measured server, which is the leader.
var withRecords = []string{"--placement-records=1h", "--placement-records-namespace=" + platform.Namespace}

// startVariants starts variants of our server and returns their URLs: one without placement
// records, one that records reviews for replay and, if before is set, the binary of another commit.
func startVariants(ctx context.Context, p *platform.Platform, before string) (map[string]string, error) {
	flags := map[string][]string{"no-records": nil, "for-replay": {"--record-reviews=" + filepath.Join(p.ControlPlane.Dir(), "reviews.jsonl")}}
	if before != "" {
		flags["before"] = nil
	}
	urls := map[string]string{}
	for name := range flags {
		other := *p
		process, err := other.Process(name, platform.Options{Flags: flags[name], Env: chartEnv})
		if name == "before" {
			process.Path = before
		}
		if err == nil {
			err = p.ControlPlane.Run(ctx, process)
		}
		if err != nil {
			return nil, err
		}
		urls[name] = other.URL
	}
	return urls, nil
}
