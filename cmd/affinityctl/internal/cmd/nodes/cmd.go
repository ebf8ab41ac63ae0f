// Package nodes implements "affinityctl nodes", which lists nodes with their AffinityClasses and
// requested resources.
package nodes

import (
	"errors"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	watch    bool
	interval time.Duration // how often --watch prints the report
}

// New returns the nodes command.
func New() *cobra.Command {
	return NewWithInterval(5 * time.Second)
}

// NewWithInterval returns the command with the given interval for --watch.
func NewWithInterval(interval time.Duration) *cobra.Command {
	o := &command{Flags: cmdutil.NewListFlags(), interval: interval}
	cmd := &cobra.Command{
		Use:   "nodes [NAME]",
		Short: "Show nodes with readiness, taints, addresses and AffinityClasses",
		Long: `Show nodes with their readiness, taints, addresses and AffinityClasses.

The exit status is 1 if the snapshot lacks a kind that is needed, and 2 if the node does
not exist.`,
		Example: `  # Watch all nodes
  affinityctl nodes --watch

  # List the nodes of a class, highest CPU requests first
  affinityctl nodes --class dc1 --requests --sort-by cpu`,
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: o.CompleteNames(state.Node),
		RunE:              o.run,
	}
	f := cmd.Flags()
	o.AddSnapshotFlags(cmd)
	f.BoolVarP(&o.watch, "watch", "w", false, "print the report every 5 seconds until interrupted")
	f.BoolP("all-namespaces", "A", false, "ignored: nodes have no namespace")
	f.BoolVar(&o.Requests, "requests", false, "also read Pods, and show the resources requested on each node")
	f.StringVar(&o.Filter.Class, "class", "", "only nodes of this AffinityClass")
	f.StringVar(&o.Filter.Taint, "taint", "", "only nodes with this taint, as KEY[=VALUE][:EFFECT]")
	f.StringVarP(&o.Filter.Selector, "selector", "l", "", "only nodes whose labels match, such as zone=a,!spot")
	f.StringVar(&o.Filter.SortBy, "sort-by", "name", "sort by name or, with --requests, by the requested share of pods, cpu, memory or another resource, highest first")
	cmdutil.SetValues(cmd, "sort-by", "name", "pods", "cpu", "memory")
	o.AddFlags(cmd, "ignored: nodes have no namespace")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	if err := files.CheckStdinOnce(o.Files...); err != nil {
		return err
	}
	if o.watch && len(o.Files) > 0 {
		return errors.New("--watch cannot be used with --snapshot")
	}

	found, notes, err := o.report(cmd, args)
	if err != nil {
		return err
	}
	snapshotLacksKinds := len(notes) > 0 // Print then returns the error for exit status 1
	if err := o.Print(cmd, found, snapshotLacksKinds); err != nil {
		return err
	}
	if !o.watch {
		return nil
	}

	ticker := time.NewTicker(o.interval)
	defer ticker.Stop()
	for {
		select {
		case <-cmd.Context().Done():
			return nil
		case <-ticker.C:
			if err := o.refresh(cmd, args); err != nil {
				return err
			}
		}
	}
}

// refresh prints the report again. If the cluster is unavailable it prints the error and keeps
// watching, because the user may be restarting a control plane node.
func (o *command) refresh(cmd *cobra.Command, args []string) error {
	found, _, err := o.report(cmd, args)
	switch {
	case cmd.Context().Err() != nil:
		return nil
	case exit.CodeOf(err) == exit.CodeUnavailable:
		output.Error(cmd.ErrOrStderr(), err)
		return nil
	case err != nil:
		return err
	}

	between := "\n"
	if o.Format.Format == output.YAML {
		between = "---\n"
	}
	if _, err := io.WriteString(cmd.OutOrStdout(), between); err != nil {
		return err
	}
	return o.Format.Write(cmd.OutOrStdout(), found)
}

// report returns the report for the named node or for all nodes, and a note for each kind that a snapshot lacks.
func (o *command) report(cmd *cobra.Command, args []string) (output.Report, []string, error) {
	if len(args) > 0 {
		detail, err := Describe(cmd.Context(), o.SourceFor(cmd), DescribeOptions{Name: args[0], Requests: o.Requests})
		if err != nil {
			return nil, nil, err
		}
		return detail, detail.notes, nil
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return nil, nil, err
	}
	return report, report.Notes, nil
}
