// Package adopt implements "affinityctl adopt", which moves a running namespace to mode deny step
// by step.
package adopt

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the adopt command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(), Options: Options{Timeout: 10 * time.Minute}}
	cmd := &cobra.Command{
		Use:   "adopt NAMESPACE",
		Short: "Say what becomes of a running namespace that is switched on, and do it in steps",
		Long: `Say what becomes of the releases, Pods and workloads of a namespace in which the affinity
webhook is to be asked: which releases are given the class that they name, or why they
cannot have it, what mode deny would refuse, and which mode is next. The order is audit,
warn, deny: in the first the releases are given their classes, which upgrades those whose
charts hand the class on, and nothing is refused for where it may land.

With --apply the label affinity.cozystack.io/enforce of the namespace is set to one mode
after the other, each time when every release has been given its class and been upgraded with
it, and what runs then has been judged anew. It stops where something would be refused: mend
that, and go on by the same command. Without it nothing is written.

Exit codes: 0 the next mode refuses nothing that runs, or deny is reached, 1 something is
to be mended, 2 the question was bad, 4 the cluster could not be read or written.`,
		Example: `  # what would become of a namespace
  affinityctl adopt shop

  # as far as it goes
  affinityctl adopt shop --apply`,
		Args: cmdutil.RequireArgs("the namespace to adopt", cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return o.run(cmd, cmdutil.NameArg(args, "ns", "namespace", "namespaces"))
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.Apply, "apply", false, "set the mode of the namespace, step by step")
	f.DurationVar(&o.Timeout, "timeout", o.Timeout, "how long to wait for releases while none of them gets on")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "ignored: the namespace is the argument")
	return cmd
}

func (o *command) run(cmd *cobra.Command, namespace string) error {
	o.Namespace = namespace
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	return o.Print(cmd, report, report.Next == "" && (report.Mode != policy.Deny || report.blocked()))
}
