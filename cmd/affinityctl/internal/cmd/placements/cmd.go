// Package placements implements "affinityctl placements", which shows the records of how Pods came
// to their nodes.
package placements

import (
	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the placements command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "placements [POD]",
		Short: "Show how Pods came to their nodes, by what was so when they were bound",
		Long: `Show of each Pod of a namespace, or of one, what it had to choose from when it was bound,
and what became of its binary affinity: Honoured, NoEffect where all candidates were
alike, CouldNot where a better node was no candidate, Outweighed where other scores weighed
more, Untold where it went to no candidate that was known, NotAsked without such a value.
Pods that are gone are among them.

The server records this where the chart's value placementRecords.enabled says so, in
ConfigMaps of its own namespace, as long as placementRecords.keep. They name nodes, so
whoever may read ConfigMaps there may read them. Who may not is shown what the server tells
the people of a namespace: of its latest Pods the node and what became of their binary
affinity. Nothing is written.

Exit codes: 0 there are records, 1 there are none, 2 the question was bad, 4 the records
could not be read.`,
		Example: `  # of a namespace, with the share of each outcome
  affinityctl placements -n shop

  # of one release
  affinityctl placements -n shop --release web`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd, cmdutil.NameArg(args, "pod", "pods", "po"))
		},
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "Pods of all namespaces")
	f.StringVar(&o.Release, "release", "", "only Pods of this HelmRelease")
	f.StringVar(&o.ServerNamespace, "server-namespace", "affinity-system", "namespace of the server, where the records are")
	o.AddFlags(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

func (o *command) run(cmd *cobra.Command, pod string) error {
	o.Pod = pod
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, len(report.Records) == 0)
}
