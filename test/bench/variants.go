package main

import (
	"context"
	"path/filepath"

	"github.com/cozystack/affinityclass/test/platform"
)

// chartEnv is what the chart tells the server.
var chartEnv = []string{"MEMORY_LIMIT=536870912"}

// withRecords has the server that is compared, which is the elected one, keep records of placements.
var withRecords = []string{"--placement-records=1h", "--placement-records-namespace=" + platform.Namespace}

// variants runs our server without those records, with a recording of reviews for replay and, if
// one is named, the program of another commit. It gives their URLs.
func variants(ctx context.Context, p *platform.Platform, before string) (map[string]string, error) {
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
