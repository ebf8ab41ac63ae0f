package main

import (
	"testing"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// The benchmark checks the report of each command that it measures, so it fails if a report changes its form.
func TestMeasureScale_TinyCluster(t *testing.T) {
	controlplane.Require(t)
	log.SetLogger(logr.Discard())
	size := scaleSize{smallNodes: zones * replicas, largeNodes: 2 * zones * replicas, adoptedWorkloads: 2, runs: 1, pairs: 1}
	baseline, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}

	if err := measureScale(t.Context(), size, baseline); err != nil {
		t.Fatal(err)
	}
}
