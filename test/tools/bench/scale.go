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

// measureScale measures each subject in a small cluster, grows the cluster, and measures them again. If
// statusBaseline names another build of affinityctl, it also compares the two.
func measureScale(ctx context.Context, size scaleSize, statusBaseline string) (err error) {
	cp, err := controlplane.Start(ctx, controlplane.Options{Components: controlplane.APIOnly()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cp.Stop()) }()
	c, err := newScaleCluster(ctx, cp)
	if err != nil {
		return err
	}
	ctl, err := controlplane.Binary("affinityctl")
	if err != nil {
		return err
	}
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
		{"server until ready", size.runs, func() (usage, error) { return c.restartServer(ctx) }},
		{"affinityctl status", size.runs, func() (usage, error) { return c.runStatus(ctx, ctl) }},
		{"affinityctl audit -A", size.runs, func() (usage, error) { return c.runAudit(ctx, ctl) }},
		{"kubectl get pods -A -o json", 1, func() (usage, error) { return c.run(ctx, nil, kubectl, "get", "pods", "-A", "-o", "json") }},
	}
	small := make([]usage, len(subjects))
	for _, nodes := range slices.Compact([]int{size.smallNodes, max(size.smallNodes, size.largeNodes)}) {
		if err := c.grow(ctx, nodes); err != nil {
			return err
		}
		fmt.Printf("%d nodes and %d Pods of %d bytes\n", nodes, c.pods(), c.podBytes)
		table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
		for i, subject := range subjects {
			u, err := medianRun(subject.runs, subject.measure)
			if err != nil {
				return fmt.Errorf("%s: %w", subject.name, err)
			}
			fmt.Fprintf(table, "  %s\t%.2f s\t%.2f s CPU\t%.0f MiB", subject.name, u.wall.Seconds(), u.cpu.Seconds(), u.peakMiB)
			if nodes == size.smallNodes {
				small[i] = u
			} else {
				perNode := (u.peakMiB - small[i].peakMiB) / float64(nodes-size.smallNodes)
				fmt.Fprintf(table, "\tCPU grew %.1f times\t%.0f MiB extrapolated to %d nodes", u.cpu.Seconds()/small[i].cpu.Seconds(), u.peakMiB+perNode*float64(maxNodes-nodes), maxNodes)
			}
			fmt.Fprintln(table)
		}
		if err := table.Flush(); err != nil {
			return err
		}
	}

	if statusBaseline != "" {
		if err := c.compareStatus(ctx, ctl, statusBaseline, size.pairs); err != nil {
			return err
		}
	}
	return c.measureAdoption(ctx, ctl, size)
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

// measureAdoption compares status with the adoption of a namespace in which every workload would move.
func (c *scaleCluster) measureAdoption(ctx context.Context, ctl string, size scaleSize) error {
	const namespace = "moving"
	if err := c.addMovingNamespace(ctx, namespace, size); err != nil {
		return fmt.Errorf("fill namespace %s: %w", namespace, err)
	}
	status, err := medianRun(size.runs, func() (usage, error) { return c.runStatus(ctx, ctl) })
	if err != nil {
		return fmt.Errorf("affinityctl status: %w", err)
	}
	adopt, err := medianRun(size.runs, func() (usage, error) { return c.runAdopt(ctx, ctl, namespace, size.adoptedWorkloads) })
	if err != nil {
		return fmt.Errorf("affinityctl adopt: %w", err)
	}
	fmt.Printf("affinityctl adopt, %d workloads: %.2f s, %.2f s CPU, %.0f MiB; %.2f times the %.2f s of status\n",
		size.adoptedWorkloads, adopt.wall.Seconds(), adopt.cpu.Seconds(), adopt.peakMiB, adopt.wall.Seconds()/status.wall.Seconds(), status.wall.Seconds())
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

// run measures the program at path as the administrator. stdout may be nil.
func (c *scaleCluster) run(ctx context.Context, stdout io.Writer, path string, args ...string) (usage, error) {
	var stderr bytes.Buffer
	command, cp := exec.CommandContext(ctx, path, args...), c.platform.ControlPlane
	command.Env, command.Stdout, command.Stderr = append(os.Environ(), "KUBECONFIG="+cp.Kubeconfig(), "HOME="+cp.Dir()), stdout, &stderr
	u, err := runCommand(command)
	if err != nil {
		return usage{}, fmt.Errorf("%w\n%.4000s", err, &stderr)
	}
	return u, nil
}
