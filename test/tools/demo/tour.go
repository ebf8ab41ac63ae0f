package main

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// tour is a sequence of steps, and the cluster that they need.
type tour struct {
	nodes         []controlplane.NodeSpec
	installation  platform.Options
	needsFlux     bool   // start Flux's helm-controller and the stand-in for a database operator
	needsOperator bool   // start only the stand-in for the database operator
	steps         []step // each depends on those before it
	suggestions   string // printed at the end
}

// chooseTour returns the named tour. If valuesFile is not empty, it replaces the tour's chart values.
func chooseTour(name, valuesFile string) (tour, error) {
	tours := map[string]tour{"short": shortTour(), "long": longTour(), "none": emptyTour()}
	chosen, found := tours[name]
	if !found {
		return tour{}, fmt.Errorf("unknown tour %q\n%s", name, usage)
	}
	if valuesFile == "" {
		return chosen, nil
	}

	path, err := filepath.Abs(valuesFile)
	if err != nil {
		return tour{}, fmt.Errorf("-values: %w", err)
	}
	if _, err := os.ReadFile(path); err != nil {
		return tour{}, fmt.Errorf("-values: %w", err)
	}
	chosen.installation = platform.Options{ValuesFiles: []string{path}}
	return chosen, nil
}

// emptyTour has the server and the nodes of the short tour, but no classes or workloads.
func emptyTour() tour {
	return tour{nodes: shortTour().nodes}
}
