package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// This file measures affinityctl on the snapshots of several shapes and sizes.

type shapeOptions struct {
	names, sizes, commands string // comma-separated
	program, keep          string
	seed                   uint64
}

// shapeResult is the cost of one command on one snapshot.
type shapeResult struct {
	shape, command string
	nodes          int
	usage
	timesRead float64 // CPU time, divided by that of readCommand
	timesFile float64 // peak memory, divided by the size of the snapshot
	growth    float64 // CPU time, divided by that at the first size
}

func measureShapes(ctx context.Context, out io.Writer, o shapeOptions) error {
	shapes, err := selectByName(allShapes(), o.names, func(s shape) string { return s.name })
	if err != nil {
		return fmt.Errorf("-shapes: %w", err)
	}
	var sizes []int
	for text := range strings.SplitSeq(o.sizes, ",") {
		nodes, err := strconv.Atoi(text)
		if err != nil {
			return fmt.Errorf("-sizes: %w", err)
		}
		sizes = append(sizes, nodes)
	}

	var all []shapeResult
	const row = "%-15s %6v  %-16s %8s %10s %7s %9s %7s\n"
	fmt.Fprintf(out, row, "shape", "nodes", "command", "CPU s", "x tenants", "growth", "peak MiB", "x file")
	for _, s := range shapes {
		var first []shapeResult
		for _, nodes := range sizes {
			results, err := measureSnapshot(ctx, s, nodes, o)
			if err != nil {
				return fmt.Errorf("shape %s with %d nodes: %w", s.name, nodes, err)
			}
			if first == nil {
				first = results
			}

			for i, r := range results {
				r.growth = r.cpu.Seconds() / first[i].cpu.Seconds()
				fmt.Fprintf(out, row, r.shape, r.nodes, r.command, fmt.Sprintf("%.2f", r.cpu.Seconds()),
					formatRatio(r.timesRead), formatRatio(r.growth), fmt.Sprintf("%.0f", r.peakMiB), formatRatio(r.timesFile))
				all = append(all, r)
			}
		}
	}
	return printWorst(out, all)
}

func formatRatio(ratio float64) string { return fmt.Sprintf("%.1f", ratio) }

// selectByName returns the items with the comma-separated names, or all of them for "all" and "".
func selectByName[T any](all []T, names string, nameOf func(T) string) (selected []T, err error) {
	if names == "" || names == "all" {
		return all, nil
	}
	var known []string
	for _, item := range all {
		known = append(known, nameOf(item))
	}
	for name := range strings.SplitSeq(names, ",") {
		i := slices.Index(known, name)
		if i < 0 {
			return nil, fmt.Errorf("%q is not one of %s", name, strings.Join(known, ", "))
		}
		selected = append(selected, all[i])
	}
	return selected, nil
}

// measureSnapshot generates one snapshot, and returns the results of readCommand and of the selected commands.
func measureSnapshot(ctx context.Context, s shape, nodes int, o shapeOptions) (results []shapeResult, err error) {
	dir := filepath.Join(o.keep, fmt.Sprint(s.name, "-", nodes))
	if o.keep == "" {
		dir, err = os.MkdirTemp("", "bench-shapes")
		defer os.RemoveAll(dir)
	} else {
		err = os.MkdirAll(dir, 0o750)
	}
	if err != nil {
		return nil, err
	}

	cluster, err := newShapedCluster(s, nodes, o.seed)
	if err != nil {
		return nil, err
	}
	commands, err := cluster.writeInputs(dir)
	if err != nil {
		return nil, err
	}
	if commands, err = selectByName(commands, o.commands, func(c shapeCommand) string { return c.name }); err != nil {
		return nil, fmt.Errorf("-commands: %w", err)
	}
	file, err := os.Stat(filepath.Join(dir, snapshotFile))
	if err != nil {
		return nil, err
	}

	// Every ratio depends on the time of reading, so only that is the median of several runs.
	runs := 3
	for _, command := range slices.Insert(commands, 0, readCommand) {
		u, err := medianRun(runs, func() (usage, error) { return command.run(ctx, o.program, dir) })
		if err != nil {
			return nil, err
		}
		runs = 1

		const mebibyte = 1 << 20
		results = append(results, shapeResult{shape: s.name, command: command.name, nodes: nodes, usage: u, timesFile: u.peakMiB * mebibyte / float64(file.Size())})
		results[len(results)-1].timesRead = u.cpu.Seconds() / results[0].cpu.Seconds()
	}
	return results, nil
}

// run measures the command, and saves its report as NAME.out. It fails if there is no report, because a command that
// gives up would look fast.
func (c shapeCommand) run(ctx context.Context, program, dir string) (usage, error) {
	program, err := filepath.Abs(program)
	if err != nil {
		return usage{}, err
	}
	var report, problems bytes.Buffer
	command := exec.CommandContext(ctx, program, slices.Concat(c.args, []string{"--snapshot", snapshotFile})...)
	command.Dir, command.Stdout, command.Stderr = dir, &report, &problems
	u, err := runCommand(command)

	// These exit statuses come with a report: a negative result, and a lack of capacity.
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && slices.Contains([]int{1, 3}, exit.ExitCode()) {
		err = nil
	}
	if err == nil && (report.Len() == 0 || strings.Contains(problems.String(), "error:")) {
		err = errors.New("no complete report")
	}
	if err != nil {
		return usage{}, fmt.Errorf("affinityctl %s: %w\n%.2000s", strings.Join(c.args, " "), err, &problems)
	}
	return u, os.WriteFile(filepath.Join(dir, c.name+".out"), report.Bytes(), 0o600)
}

// printWorst prints the highest ratios of each command at each size, and the shapes that have them.
func printWorst(out io.Writer, all []shapeResult) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\nworst of\tnodes\tx tenants\tgrowth\tx file")
	for _, each := range all {
		if each.shape != all[0].shape {
			break
		}

		same := slices.DeleteFunc(slices.Clone(all), func(r shapeResult) bool { return r.command != each.command || r.nodes != each.nodes })
		worst := func(ratio func(shapeResult) float64) string {
			r := slices.MaxFunc(same, func(a, b shapeResult) int { return cmp.Compare(ratio(a), ratio(b)) })
			return formatRatio(ratio(r)) + " " + r.shape
		}
		growth := "-"
		if each.nodes != all[0].nodes {
			growth = worst(func(r shapeResult) float64 { return r.growth })
		}
		fmt.Fprintf(table, "%s\t%d\t%s\t%s\t%s\n", each.command, each.nodes,
			worst(func(r shapeResult) float64 { return r.timesRead }), growth, worst(func(r shapeResult) float64 { return r.timesFile }))
	}
	return table.Flush()
}
