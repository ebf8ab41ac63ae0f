// Package tenants implements "affinityctl tenants", which lists Tenants with the AffinityClasses
// that each may use.
package tenants

import (
	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the tenants command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewListFlags()}
	cmd := &cobra.Command{
		Use:     "tenants",
		Aliases: []string{"namespaces"},
		Short:   "Show Tenants and namespaces with their allowed and default AffinityClasses",
		Long: `Show the mode, allowed classes, default class and injection of each tenant namespace, and
where each setting comes from. Other namespaces are listed if they have such classes or
injection. An allowed class is left out if its nodes are reserved for other namespaces.

The exit status is 1 if the snapshot lacks a kind that is needed.`,
		Example: `  # Show the Tenant tree
  affinityctl tenants

  # Use a snapshot
  affinityctl tenants --snapshot dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.AddScopeFlags(cmd)
	o.AddFlags(cmd, "namespace to show if you may not list Tenants")
	o.AddAllNamespacesFlag(cmd)
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	// A user who may not list Tenants gets a report on the selected namespace instead, unless -A asks for all.
	if apierrors.IsForbidden(err) && !cmdutil.AllNamespaces(cmd) {
		if own := describeOwnNamespace(cmd.Context(), o.Source); own != nil {
			cmdutil.NoteFallback(cmd, own.Namespaces[0].Name)
			const failed = false // the fallback exits with status 0
			return o.Print(cmd, own, failed)
		}
	}
	if err != nil {
		return err
	}
	// A note means that the report may be incomplete, so the command exits with status 1.
	return o.Print(cmd, report, len(report.Notes) > 0)
}
