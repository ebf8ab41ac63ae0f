package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file measures how the cost of the server and of affinityctl grows with the cluster.

const maxNodes = 5000 // Kubernetes' limit, to which memory is extrapolated

type scaleSize struct {
	smallNodes, largeNodes int
	adoptedWorkloads       int
	runs                   int // of each measurement that reports a median
	pairs                  int // how often each program runs in a comparison
}

// measureScale measures each subject in a small and in a large cluster. If statusBaseline names another build of
// affinityctl, it also compares the two in the large one.
func measureScale(ctx context.Context, size scaleSize, statusBaseline string) error {
	run := &scaleRun{scaleSize: size, statusBaseline: statusBaseline, small: map[string]usage{}}
	for _, nodes := range slices.Compact([]int{size.smallNodes, max(size.smallNodes, size.largeNodes)}) {
		if err := run.measureCluster(ctx, nodes); err != nil {
			return fmt.Errorf("with %d nodes: %w", nodes, err)
		}
	}
	return nil
}

type scaleRun struct {
	scaleSize
	statusBaseline string
	small          map[string]usage // the results in the small cluster, by subject
}

// measureCluster fills a new cluster, and measures it. The last subjects uninstall the server, so no cluster is reused.
func (r *scaleRun) measureCluster(ctx context.Context, nodes int) (err error) {
	cp, err := controlplane.Start(ctx, controlplane.Options{Components: controlplane.APIOnly(), Audit: true})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cp.Stop()) }()
	c, err := newScaleCluster(ctx, cp)
	if err != nil {
		return err
	}
	if err := c.fill(ctx, nodes); err != nil {
		return err
	}
	ctl, err := controlplane.Binary("affinityctl")
	if err != nil {
		return err
	}

	if err := r.compareWithSmall(ctx, c, ctl, nodes); err != nil {
		return err
	}
	isLargest := nodes >= r.largeNodes
	if isLargest && r.statusBaseline != "" {
		if err := c.compareStatus(ctx, ctl, r.statusBaseline, r.pairs); err != nil {
			return err
		}
	}
	if err := c.measureAdoption(ctx, ctl, r.runs); err != nil {
		return err
	}
	if isLargest {
		if err := c.measureMovingNamespace(ctx, ctl, r.scaleSize); err != nil {
			return err
		}
	}
	return c.measureUninstall(ctx, ctl, r.runs)
}

// compareWithSmall prints the cost of the server and of the commands that read the cluster, and how it has grown.
func (r *scaleRun) compareWithSmall(ctx context.Context, c *scaleCluster, ctl string, nodes int) error {
	kubectl, err := controlplane.Binary("kubectl")
	if err != nil {
		return err
	}
	subjects := []struct {
		name    string
		runs    int
		measure func() (usage, error)
	}{
		// With the chart's settings, most of the peak is garbage that a server near its limit would
		// collect. Frequent collections show the memory that it needs.
		{"server until ready, GOGC=20", 1, func() (usage, error) { return c.restartServer(ctx, "GOGC=20") }},
		{"server until ready, no streamed lists", 1, func() (usage, error) { return c.restartServer(ctx, "GOGC=20", "KUBE_FEATURE_WatchListClient=false") }},
		{"server until ready", r.runs, func() (usage, error) { return c.restartServer(ctx) }},
		{"affinityctl status", r.runs, func() (usage, error) { return c.runStatus(ctx, ctl) }},
		{"affinityctl audit -A", r.runs, func() (usage, error) { return c.runAudit(ctx, ctl) }},
		{"kubectl get pods -A -o json", 1, func() (usage, error) { return c.run(ctx, nil, kubectl, "get", "pods", "-A", "-o", "json") }},
	}

	fmt.Printf("%d nodes and %d Pods of %d bytes\n", nodes, c.pods(), c.podBytes)
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	for _, subject := range subjects {
		u, err := medianRun(subject.runs, subject.measure)
		if err != nil {
			return fmt.Errorf("%s: %w", subject.name, err)
		}
		fmt.Fprintf(table, "  %s\t%.2f s\t%.2f s CPU\t%.0f MiB", subject.name, u.wall.Seconds(), u.cpu.Seconds(), u.peakMiB)
		if nodes == r.smallNodes {
			r.small[subject.name] = u
		} else {
			small := r.small[subject.name]
			perNode := (u.peakMiB - small.peakMiB) / float64(nodes-r.smallNodes)
			fmt.Fprintf(table, "\tCPU grew %.1f times\t%.0f MiB extrapolated to %d nodes", u.cpu.Seconds()/small.cpu.Seconds(), u.peakMiB+perNode*float64(maxNodes-nodes), maxNodes)
		}
		fmt.Fprintln(table)
	}
	return table.Flush()
}

// compareStatus runs status with both programs in turn, so that a change in the machine's speed affects both.
func (c *scaleCluster) compareStatus(ctx context.Context, ctl, baseline string, pairs int) error {
	var cpu, memory []float64
	for range pairs {
		old, err := c.runStatus(ctx, baseline)
		if err != nil {
			return fmt.Errorf("%s status: %w", baseline, err)
		}
		ours, err := c.runStatus(ctx, ctl)
		if err != nil {
			return fmt.Errorf("affinityctl status: %w", err)
		}
		cpu = append(cpu, ours.cpu.Seconds()/old.cpu.Seconds())
		memory = append(memory, ours.dataMiB/old.dataMiB)
	}

	summarize := func(ratios []float64) string {
		slices.Sort(ratios)
		return fmt.Sprintf("%.2f (%.2f to %.2f)", ratios[pairs/2], ratios[0], ratios[pairs-1])
	}
	fmt.Printf("affinityctl status divided by the baseline, median of %d pairs: CPU time %s, anonymous memory %s\n", pairs, summarize(cpu), summarize(memory))
	return nil
}

// restartServer replaces the server, and returns the usage of the new one until it is ready.
func (c *scaleCluster) restartServer(ctx context.Context, env ...string) (usage, error) {
	cp, process := c.platform.ControlPlane, c.server
	process.Env = slices.Concat(process.Env, env)
	if err := cp.Terminate(platform.Server); err != nil {
		return usage{}, err
	}
	start := time.Now()
	if err := cp.Run(ctx, process); err != nil {
		return usage{}, err
	}
	pid, err := cp.PID(platform.Server)
	if err != nil {
		return usage{}, err
	}
	return readUsage(pid, start)
}

// run measures the program at path as the administrator. stdout may be nil. The usage is valid if the program ran,
// whatever its exit status.
func (c *scaleCluster) run(ctx context.Context, stdout io.Writer, path string, args ...string) (usage, error) {
	var stderr bytes.Buffer
	command, cp := exec.CommandContext(ctx, path, args...), c.platform.ControlPlane
	command.Env, command.Stdout, command.Stderr = append(os.Environ(), "KUBECONFIG="+cp.Kubeconfig(), "HOME="+cp.Dir()), stdout, &stderr
	u, err := runCommand(command)
	if err != nil {
		return u, fmt.Errorf("%w\n%.4000s", err, &stderr)
	}
	return u, nil
}
