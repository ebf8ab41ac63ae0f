// Package why implements "affinityctl why", which explains the server's verdict on a Pod or
// workload.
package why

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
}

// New returns the why command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags()}
	cmd := &cobra.Command{
		Use:   "why KIND/NAME | KIND NAME | -f FILE...",
		Short: "Say why a Pod is let in, warned about or refused, and what to do",
		Long: `Say what the admission server decides about a Pod of the cluster, or about a Pod of
a workload's template: its lineage, class and contract, every violation with what
mends it, the labels that admission would set, and, of a Pod that waits for a node,
where it could land. Of an object that has no Pod itself, such as a HelmRelease or an
application, the same of all that runs for it. With -f the same of Pods and workloads
that may not exist yet, as if they were created in the cluster now. Nothing is written.

It reads with your own rights. What you may not read is "could not tell", never a
verdict. An AffinityExemption goes by who creates a Pod, which a cluster does not keep:
where one could spare a Pod that would be refused, it could not be told, unless
--creator says who that is.

Exit codes: 0 it may pass, 1 it is refused, or there is no such object, 2 the
question was bad, 4 it could not be told.`,
		Example: `  # a Pod that runs, or waits
  affinityctl why pod/web-0 -n shop

  # what the Pods of a Deployment are told, in the form of kubectl
  affinityctl why deployment web -n shop

  # all that runs for a release
  affinityctl why hr/web -n shop

  # a Pod that is yet to be
  affinityctl why -f pod.yaml -n shop`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              func(cmd *cobra.Command, args []string) error { return o.run(cmd, args) },
	}
	f := cmd.Flags()
	o.AddFileFlags(cmd, "filename", "f", "file or directory of what is to be created, - for standard input; may be repeated")
	f.BoolVar(&o.Strict, "strict", false, "make an error of a field that is misspelt, not known, or stands twice")
	f.StringVar(&o.Creator, "creator", "", "who creates the Pods, for AffinityExemptions: a user, such as system:serviceaccount:kube-system:job-controller")
	f.Var(&o.Mode, "mode", "judge as in a namespace of this mode: deny, warn or audit")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace of the object, and of those that name none")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	object, err := cmdutil.ObjectArg(args)
	switch {
	case err != nil:
		return err
	case object == "" && len(o.Files) == 0:
		return errors.New("name what to judge: KIND/NAME, such as pod/web-0, or files with -f")
	case object != "" && len(o.Files) > 0:
		return fmt.Errorf("name what to judge by %s or by -f, not both", object)
	}
	o.Object = object
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if err := o.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if len(report.Items) == 0 { // nothing runs for it, of which nothing can be said
		return exit.Error{Code: exit.CodeNegative}
	}
	switch report.Worst() {
	case review.Unknown:
		return exit.Error{Code: exit.CodeUnavailable}
	case review.Denied:
		return exit.Error{Code: exit.CodeNegative}
	}
	return nil
}
