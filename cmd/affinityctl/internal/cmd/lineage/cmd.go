// Package lineage implements "affinityctl lineage", which follows the owners of an object up to its
// HelmRelease.
package lineage

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the lineage command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "lineage KIND/NAME | KIND NAME",
		Short: "Show the chain from an object up to its HelmRelease",
		Long: `Show the chain from an object up to the HelmRelease that deployed it, each hop
with how it was found, and the release or the reason why there is none; in a
cluster or, with -f, in files such as what
"kubectl get pods,replicasets,deployments,statefulsets,daemonsets,jobs,cronjobs,helmreleases -A -o yaml"
prints, with the kinds of other owners, such as custom resources of operators, beside
them. Nothing is written.

Exit codes: 0 one release was reached, 1 none or several, or no such object,
2 the question was bad, 4 a hop or the cluster could not be read.`,
		Example: `  # the chain of a Pod
  affinityctl lineage pod/web-0 -n shop

  # the same in a dump
  affinityctl lineage pod/web-0 -n shop -f dump.yaml`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              cmdutil.RunWithObject(o.run),
	}
	o.AddFileFlags(cmd, "filename", "f", "file or directory to read instead of a cluster, - for standard input; may be repeated")
	o.AddFlags(cmd, "namespace of the object")
	return cmd
}

func (o *command) run(cmd *cobra.Command, object source.ObjectRef) error {
	o.Object = object
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := o.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	switch {
	case report.Outcome == "Unknown":
		return exit.Unavailable(errors.New("could not tell: " + report.Why))
	case report.Outcome != "Resolved":
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}
