// Package placements implements "affinityctl placements", which shows the server's records of where
// Pods were scheduled and whether their binary affinity was honoured.
package placements

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the placements command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:   "placements [POD]",
		Short: "Show where Pods were scheduled, and whether their binary affinity was honoured",
		Long: `Show how many candidate nodes each Pod had when it was bound, even if the Pod no longer
exists, and the outcome of its binary affinity:

  Honoured    it influenced the choice of node
  NoEffect    all candidates had the same score
  CouldNot    a node with a better score was not a candidate
  Outweighed  a better candidate lost on other scores
  Untold      the Pod's node was not a known candidate
  NotAsked    the Pod has no binary affinity

The records need the chart value placementRecords.enabled. If you may not read the
server's ConfigMaps, you see only the node and outcome of your namespace's latest Pods.
With --snapshot, the default is all namespaces.

The exit status is 1 if there are no records.`,
		Example: `  # Show the records of a namespace
  affinityctl placements -n shop

  # Show the records of one release
  affinityctl placements -n shop --release web`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "show the Pods of all namespaces")
	f.StringVar(&o.Release, "release", "", "only Pods of this HelmRelease")
	o.AddServerNamespaceFlag(cmd, &o.ServerNamespace, "namespace of the server, which holds the records, unless the server publishes it")
	o.AddSnapshotFlags(cmd)
	o.AddFlags(cmd, "namespace of the Pods (default: the namespace of the current context)")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		o.Pod = source.TrimKind(args[0], "pod", "pods", "po")
	}
	serverPublishesNamespace := o.Settings != nil && o.Settings.PlacementRecordsNamespace != ""
	if serverPublishesNamespace && !cmd.Flags().Changed("server-namespace") {
		o.ServerNamespace = o.Settings.PlacementRecordsNamespace
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	failed := len(report.Records) == 0
	return o.Print(cmd, report, failed)
}
