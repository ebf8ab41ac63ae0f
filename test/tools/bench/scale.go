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
	"strings"
	"text/tabwriter"
	"time"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// This file measures how the cost of the server and of affinityctl grows with the cluster.

const (
	smallNodes = 100
	maxNodes   = 5000 // Kubernetes' limit, to which memory is extrapolated
)

// measureScale measures each subject in a small cluster, grows the cluster, and measures them again.
func measureScale(ctx context.Context, o options) (err error) {
	cp, err := controlplane.Start(ctx, controlplane.Options{Components: controlplane.APIOnly()})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cp.Stop()) }()
	c, err := newScaleCluster(ctx, cp)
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
		{"server until ready", 3, func() (usage, error) { return c.restartServer(ctx) }},
		{"affinityctl status", 3, func() (usage, error) { return c.runReport(ctx, c.allAllowed(), "status") }},
		{"affinityctl audit -A", 3, func() (usage, error) { return c.runReport(ctx, c.allAllowed(), "audit", "-A") }},
		{"kubectl get pods -A -o json", 1, func() (usage, error) { return c.run(ctx, nil, "kubectl", "get", "pods", "-A", "-o", "json") }},
	}
	small := make([]usage, len(subjects))
	for _, nodes := range slices.Compact([]int{smallNodes, max(smallNodes, o.nodes)}) {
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
			if nodes == smallNodes {
				small[i] = u
			} else {
				perNode := (u.peakMiB - small[i].peakMiB) / float64(nodes-smallNodes)
				fmt.Fprintf(table, "\tCPU grew %.1f times\t%.0f MiB extrapolated to %d nodes", u.cpu.Seconds()/small[i].cpu.Seconds(), u.peakMiB+perNode*float64(maxNodes-nodes), maxNodes)
			}
			fmt.Fprintln(table)
		}
		if err := table.Flush(); err != nil {
			return err
		}
	}
	return c.measureAdoption(ctx)
}

// measureAdoption compares status with the adoption of a namespace in which every workload would move.
func (c *scaleCluster) measureAdoption(ctx context.Context) error {
	const namespace = "ungoverned"
	if err := c.addUngoverned(ctx, namespace); err != nil {
		return fmt.Errorf("fill namespace %s: %w", namespace, err)
	}
	status, err := medianRun(3, func() (usage, error) { return c.runReport(ctx, c.allAllowed(), "status") })
	if err != nil {
		return fmt.Errorf("affinityctl status: %w", err)
	}
	adopt, err := medianRun(3, func() (usage, error) {
		return c.runReport(ctx, fmt.Sprintf("Deployment service-%d: it has Pods outside its class", adoptedWorkloads-1), "adopt", namespace, "--inject")
	})
	if err != nil {
		return fmt.Errorf("affinityctl adopt: %w", err)
	}
	fmt.Printf("affinityctl adopt, %d workloads: %.2f s, %.2f s CPU, %.0f MiB; %.2f times the %.2f s of status\n",
		adoptedWorkloads, adopt.wall.Seconds(), adopt.cpu.Seconds(), adopt.peakMiB, adopt.wall.Seconds()/status.wall.Seconds(), status.wall.Seconds())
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

// allAllowed returns the text by which a report shows that it has evaluated every Pod.
func (c *scaleCluster) allAllowed() string { return fmt.Sprint(c.pods(), " allowed") }

// runReport measures affinityctl, whose output must contain want.
func (c *scaleCluster) runReport(ctx context.Context, want string, args ...string) (usage, error) {
	var report bytes.Buffer
	u, err := c.run(ctx, &report, "affinityctl", args...)
	if err == nil && !strings.Contains(report.String(), want) {
		err = fmt.Errorf("its output lacks %q", want)
	}
	if err != nil {
		return usage{}, fmt.Errorf("%w\n%.4000s", err, &report)
	}
	return u, nil
}

// run measures a program as the administrator. stdout may be nil.
func (c *scaleCluster) run(ctx context.Context, stdout io.Writer, program string, args ...string) (usage, error) {
	path, err := controlplane.Binary(program)
	if err != nil {
		return usage{}, err
	}
	var stderr bytes.Buffer
	command, cp := exec.CommandContext(ctx, path, args...), c.platform.ControlPlane
	command.Env, command.Stdout, command.Stderr = append(os.Environ(), "KUBECONFIG="+cp.Kubeconfig(), "HOME="+cp.Dir()), stdout, &stderr
	u, err := runCommand(command)
	if err != nil {
		return usage{}, fmt.Errorf("%w\n%.4000s", err, &stderr)
	}
	return u, nil
}
