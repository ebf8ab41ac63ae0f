package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// This file compares the cost of affinityctl adopt with that of status.

// adoptCase is one way to run adopt, on namespaces that start in a mode.
type adoptCase struct {
	mode       policy.Mode
	flags      []string
	isExpected func(adoptReport) bool
}

// measureAdoption measures adopt while the server runs. --apply takes two steps, to warn and to deny.
func (c *scaleCluster) measureAdoption(ctx context.Context, ctl string, runs int) error {
	status, err := c.measureStatus(ctx, ctl, runs)
	if err != nil {
		return err
	}
	return c.compareWithStatus(ctx, ctl, "With the server", status, []adoptCase{
		{policy.Audit, nil, func(r adoptReport) bool { return r.Next == policy.Warn }},
		{policy.Audit, []string{"--apply"}, func(r adoptReport) bool { return r.Mode == policy.Deny }},
		{policy.Deny, []string{"--undo"}, func(r adoptReport) bool { return r.GovernedByChart }},
		{policy.Deny, []string{"--undo", "--inject"}, func(r adoptReport) bool { return r.Blocking != nil }},
	})
}

// measureUninstall uninstalls the server, because only then does adopt undo a namespace of the default installation.
func (c *scaleCluster) measureUninstall(ctx context.Context, ctl string, runs int) error {
	status, err := c.measureStatus(ctx, ctl, runs)
	if err != nil {
		return err
	}
	if err := c.uninstall(ctx); err != nil {
		return fmt.Errorf("uninstall the server: %w", err)
	}
	return c.compareWithStatus(ctx, ctl, "After an uninstall", status, []adoptCase{
		{policy.Deny, []string{"--undo", "--apply"}, func(r adoptReport) bool { return r.Applied && r.RemovesLabel }},
	})
}

// compareWithStatus runs each case once for one namespace, and once for all. It prints their cost below that of status.
func (c *scaleCluster) compareWithStatus(ctx context.Context, ctl, title string, status clientUsage, cases []adoptCase) error {
	fmt.Printf("%s, %d nodes and %d Pods\n", title, c.nodes, c.pods())
	table := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	printRow := func(name string, u clientUsage) {
		fmt.Fprintf(table, "  affinityctl %s\t%.2f s\t%.2f s CPU\t%.1f times status\t%.0f MiB\t%d requests\n",
			name, u.wall.Seconds(), u.cpu.Seconds(), u.cpu.Seconds()/status.cpu.Seconds(), u.peakMiB, u.requests)
	}
	printRow("status", status)

	for _, each := range cases {
		for _, namespaces := range []int{1, c.namespaces} {
			selection := "--selector=" + teamLabel
			if namespaces == 1 {
				selection = teamName(0)
			}
			name := fmt.Sprintf("%s, %d of %d namespaces", strings.Join(append([]string{"adopt"}, each.flags...), " "), namespaces, c.namespaces)

			if err := c.setMode(ctx, namespaces, each.mode); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			u, err := c.countRequests(ctl, func() (usage, error) {
				return c.runAdopt(ctx, ctl, slices.Concat(each.flags, []string{selection}), namespaces, each.isExpected)
			})
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			printRow(name, u)
		}
	}
	return table.Flush()
}

// measureMovingNamespace compares status with the adoption of a namespace in which every workload would move.
func (c *scaleCluster) measureMovingNamespace(ctx context.Context, ctl string, size scaleSize) error {
	const namespace = "moving"
	if err := c.addMovingNamespace(ctx, namespace, size); err != nil {
		return fmt.Errorf("fill namespace %s: %w", namespace, err)
	}
	status, err := c.measureStatus(ctx, ctl, size.runs)
	if err != nil {
		return err
	}
	adopt, err := medianRun(size.runs, func() (usage, error) { return c.runAdoptMoving(ctx, ctl, namespace, size.adoptedWorkloads) })
	if err != nil {
		return fmt.Errorf("affinityctl adopt: %w", err)
	}
	fmt.Printf("affinityctl adopt --inject, %d workloads that move: %.2f s, %.2f s CPU, %.0f MiB; %.1f times the %.2f s CPU of status\n",
		size.adoptedWorkloads, adopt.wall.Seconds(), adopt.cpu.Seconds(), adopt.peakMiB, adopt.cpu.Seconds()/status.cpu.Seconds(), status.cpu.Seconds())
	return nil
}

// measureStatus returns the median run of status, with the requests of one run.
func (c *scaleCluster) measureStatus(ctx context.Context, ctl string, runs int) (clientUsage, error) {
	u, err := c.countRequests(ctl, func() (usage, error) {
		return medianRun(runs, func() (usage, error) { return c.runStatus(ctx, ctl) })
	})
	if err != nil {
		return clientUsage{}, fmt.Errorf("affinityctl status: %w", err)
	}
	u.requests /= runs
	return u, nil
}

// clientUsage is the cost of a run, with its requests to the API server.
type clientUsage struct {
	usage
	requests int
}

// countRequests calls measure, and counts the requests that the program at path adds to the audit log meanwhile.
func (c *scaleCluster) countRequests(path string, measure func() (usage, error)) (clientUsage, error) {
	earlier, err := c.platform.ControlPlane.AuditEvents()
	if err != nil {
		return clientUsage{}, err
	}
	u, err := measure()
	if err != nil {
		return clientUsage{}, err
	}
	events, err := c.platform.ControlPlane.AuditEvents()
	if err != nil {
		return clientUsage{}, err
	}

	counted := clientUsage{usage: u}
	for _, event := range events[len(earlier):] {
		if event.Stage == auditv1.StageResponseComplete && strings.HasPrefix(event.UserAgent, filepath.Base(path)+"/") {
			counted.requests++
		}
	}
	return counted, nil
}
