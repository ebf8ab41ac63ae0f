// Package why implements "affinityctl why", which explains the server's verdict on a Pod or
// workload.
//
// The command sends dry runs of Pods. The first shows whether the server is down. If another admission plugin seems to change the Pods of the namespace, it
// sends the next Pod. If the user may not read the nodes, it sends a copy of a Pending Pod, and quotes the server's
// warning. With -f, it evaluates the files with the same scan as the command impact.
package why

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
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
		Short: "Explain why a Pod is denied or Pending, and how to fix it",
		Long: `Explain the state of a Pod or workload, the verdict on its next Pod, and how to fix a
problem. For another owner, such as a HelmRelease, explain everything that it owns.

The command sends Pods as dry runs, which needs permission to create Pods. One shows
whether the server is down; the server logs it as a denial. If an exemption might cover a
Pod that no built-in controller creates, the verdict is Unknown unless you set --creator.

The exit status is 1 only if the Pod is denied, the server is down or the object does not
exist. It is 4 if the verdict is Unknown.`,
		Example: `  # Explain a running or pending Pod
  affinityctl why pod/web-0 -n shop

  # Explain a Pod before creating it
  affinityctl why -f pod.yaml -n shop`,
		ValidArgsFunction: o.CompleteObjects(),
		RunE:              o.run,
	}
	f := cmd.Flags()
	f.StringArrayVarP(&o.Planned, "filename", "f", nil, "file or directory of objects to evaluate as if they were applied now, - for standard input; may be repeated")
	f.BoolVar(&o.Strict, "strict", false, "treat misspelled, unknown and duplicate fields as errors")
	f.StringVar(&o.Creator, "creator", "", "user who creates the Pods, for matching AffinityExemptions, such as system:serviceaccount:ci:deployer")
	f.Var(&o.Mode, "mode", "evaluate as if the namespace had this mode: deny, warn or audit")
	o.AddSnapshotFlags(cmd)
	o.AddRuleFlags(cmd)
	o.AddFlags(cmd, "namespace of the object, and of objects in files that do not set one")
	return cmd
}

func (o *command) run(cmd *cobra.Command, args []string) error {
	object, err := cmdutil.ObjectArg(args)
	switch {
	case err != nil:
		return err
	case object == "" && len(o.Planned) == 0:
		return errors.New("specify an object as KIND/NAME, such as pod/web-0, or files with -f")
	case object != "" && len(o.Planned) > 0:
		return fmt.Errorf("specify either %s or -f, not both", object)
	}
	o.Object = object

	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}

	if err := o.Format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if code := report.exitCode(); code != 0 {
		return exit.Error{Code: code}
	}
	return nil
}
