// Package preview implements "affinityctl preview", which reports the nodes that Pods can be
// scheduled on, and why the other nodes are ruled out.
//
// A ReadWriteOnce disk is checked only for an existing workload in -f. If a manifest lacks the labels that Flux
// would add, the class of its release is not applied.
package preview

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	replicasFlag int
	reasons      string
}

// New returns the preview command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "preview (-f FILE... | KIND/NAME | --pending)",
		Short: "Show which nodes Pods can be scheduled on, and why not on the others",
		Long: `Show which nodes can run the Pods of manifests or of an existing workload, which node the
scheduler would choose, and why the others are ruled out. See "affinityctl help previews".

The exit status is 1 if a Pod is unsatisfiable or its fit is unknown, and 3 if it lacks
only free resources.`,
		Example: `  # Preview the Pods of a Deployment
  affinityctl preview -f web.yaml

  # Try scaling an existing Deployment
  affinityctl preview deployment/web --replicas 10`,
		Args:              cobra.MaximumNArgs(2),
		ValidArgsFunction: o.CompleteObjects("cronjob/", "daemonset/", "deployment/", "helmrelease/", "job/", "machine/", "pod/", "statefulset/"),
		RunE:              o.run,
	}

	f := cmd.Flags()
	f.StringArrayVarP(&o.Manifests, "filename", "f", nil, "file or directory of the objects to preview, - for standard input; may be repeated")
	o.AddSnapshotFlags(cmd)
	f.StringArrayVar(&o.Nodes, "node", nil, "consider only this node; may be repeated")
	f.StringArrayVar(&o.Priorities, "priority", nil, "override the priority of an object, as NAME=N or KIND/NAME=N; may be repeated")
	f.IntVar(&o.replicasFlag, "replicas", 0, "override the number of Pods of each object, except DaemonSets")
	f.StringVar(&o.reasons, "reasons", "8", "number of reasons to show per Pod in text output, or all")
	f.BoolVar(&o.Explain, "explain", false, "evaluate every filter on every node, instead of stopping at the first that fails")
	f.BoolVar(&o.Strict, "strict", false, "fail on unknown or duplicate fields, and exit with status 1 if the snapshot has no Pods")
	f.StringVar(&o.Profile, "profile", string(placement.KubeScheduler), "scoring profile for Pods: KubeScheduler or LeastLoaded; Machines always use LeastLoaded")
	f.BoolVar(&o.CountPods, "count-pods", false, "also count Pods in the affinity, spread and load of Machines; Kairon counts only Machines")
	o.AddSchedulerFlag(cmd, &o.SchedulerConfig)
	f.BoolVar(&o.Pending, "pending", false, "preview every Pod and Machine that has no node, in the scheduler's order")
	f.BoolVar(&o.Elsewhere, "elsewhere", false, "exclude the current node of the named Pod or Machine")
	o.AddRuleFlags(cmd)
	o.AddFlags(cmd, "namespace for objects that do not set one")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		named, err := cmdutil.ObjectArg(args)
		if err != nil {
			return err
		}
		object, err := source.ParseObjectRef(named)
		if err != nil {
			// An argument that is not KIND/NAME is probably a file name, so suggest -f instead of returning err.
			return cmdutil.RejectArgs(cmdutil.UseFileFlag)(cmd, args)
		}
		o.Object = &object
	}
	if cmd.Flags().Changed("replicas") {
		o.Replicas = &o.replicasFlag
	}
	maxReasons, err := o.parseReasons()
	if err != nil {
		return err
	}
	o.MaxReasons = maxReasons

	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := o.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}

	switch report.Worst() {
	case placement.Unsatisfiable, placement.MayFit: // MayFit means that the fit could not be determined
		return exit.Error{Code: exit.CodeNegative}
	case placement.NoCapacity:
		return exit.Error{Code: exit.CodeNoCapacity}
	}
	if report.Incomplete {
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}

// parseReasons parses --reasons. For "all" it returns 0, which means no limit.
func (o *command) parseReasons() (int, error) {
	if o.reasons == "all" {
		return 0, nil
	}
	most, err := strconv.Atoi(o.reasons)
	if err != nil || most < 1 {
		return 0, fmt.Errorf("--reasons %q must be a positive number or all", o.reasons)
	}
	return most, nil
}
