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
		Long: `Show the placement records of one Pod or of a namespace, including Pods that no longer
exist. A record shows how many candidate nodes the Pod had when it was bound, and the
outcome of its binary affinity:

  Honoured    binary affinity influenced the choice of node
  NoEffect    there was one candidate, or all had the same binary affinity score
  CouldNot    a node with a better score was not a candidate
  Outweighed  a candidate with a better score lost on other scores
  Untold      the Pod's node was not among the candidates known to the server
  NotAsked    the Pod has no binary affinity

The server writes records if the chart value placementRecords.enabled is set. It stores
them in ConfigMaps in its own namespace, for the time set by placementRecords.keep.
Because the records name nodes, you need permission to read those ConfigMaps. Without
it, you see only the node and outcome of the latest Pods in your namespace. With
--snapshot, the command reads those ConfigMaps from files, and shows all namespaces
unless -n is set. Nothing is changed.

Exit codes: 0 if there are records; 1 if there are none; 2 if the usage or input is
invalid; 4 if the records could not be read.`,
		Example: `  # Show the records of a namespace, with the percentage of each outcome
  affinityctl placements -n shop

  # Show the records of one release
  affinityctl placements -n shop --release web`,
		Args: cobra.MaximumNArgs(1),
		RunE: o.run,
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "show the Pods of all namespaces")
	f.StringVar(&o.Release, "release", "", "only Pods of this HelmRelease")
	f.StringVar(&o.ServerNamespace, "server-namespace", "affinity-system", "namespace of the server, which holds the records, unless the server publishes it")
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
