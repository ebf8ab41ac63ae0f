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
		Long: `Show the namespace of each Tenant with its enforcement mode, the AffinityClasses that it
may use, its default class and whether classes are injected. A class is allowed only if
the Tenant, all its ancestors and the Namespace's annotation allow it. The report names
where each setting comes from, and the namespaces where it is not enforced.

Other namespaces are listed if they have the annotation
affinity.cozystack.io/allowed-classes or affinity.cozystack.io/default-class, or
injection. If you may not list Tenants, only your own namespace is shown. Nothing is
changed.

Exit codes: 0 on success; 1 if the files lack a kind that is needed; 2 if the usage or
input is invalid; 4 if the cluster could not be read.`,
		Example: `  # Show the Tenant tree of the cluster
  affinityctl tenants

  # Show the Tenant tree of a snapshot
  affinityctl tenants --snapshot dump.yaml`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	o.AddSnapshotFlags(cmd)
	cmdutil.AddFilenameAlias(cmd)
	o.Rules.AddFlags(cmd.Flags())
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
