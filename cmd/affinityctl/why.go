package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/review"
)

// whyOptions select what to explain.
type whyOptions struct {
	object  string      // KIND/NAME in the cluster; if empty, the files of the source are evaluated
	strict  bool        // treat unknown and duplicate fields as errors
	creator string      // the user who creates the Pods, for AffinityExemptions
	mode    policy.Mode // evaluate as if the namespace had this mode; optional
}

// whyCommand holds the parsed flags.
type whyCommand struct {
	commonFlags
	whyOptions
}

// runWhy explains the server's verdict on an object of the cluster, or on files as if they were
// created in the cluster now.
func runWhy(ctx context.Context, src *source, o whyOptions) (*whyReport, error) {
	a, err := o.asker(ctx, src)
	if err != nil {
		return nil, err
	}
	report := &whyReport{Items: []whyItem{}}
	if o.object != "" {
		err = a.ofCluster(report, o.object)
	} else {
		err = a.ofFiles(report, src, o.strict)
	}
	if err != nil {
		return nil, err
	}
	return report, nil
}

func newWhy() *cobra.Command {
	o := &whyCommand{commonFlags: newFlags()}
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
		ValidArgsFunction: o.objects(),
		RunE:              func(cmd *cobra.Command, args []string) error { return o.run(cmd, args) },
	}
	f := cmd.Flags()
	o.bindFiles(cmd, "filename", "f", "file or directory of what is to be created, - for standard input; may be repeated")
	f.BoolVar(&o.strict, "strict", false, "make an error of a field that is misspelt, not known, or stands twice")
	f.StringVar(&o.creator, "creator", "", "who creates the Pods, for AffinityExemptions: a user, such as system:serviceaccount:kube-system:job-controller")
	f.Var(&o.mode, "mode", "judge as in a namespace of this mode: deny, warn or audit")
	o.rules.AddRules(f)
	o.bind(cmd, "namespace of the object, and of those that name none")
	return cmd
}

func (o *whyCommand) run(cmd *cobra.Command, args []string) error {
	object, err := objectOf(args)
	switch {
	case err != nil:
		return err
	case object == "" && len(o.files) == 0:
		return errors.New("name what to judge: KIND/NAME, such as pod/web-0, or files with -f")
	case object != "" && len(o.files) > 0:
		return fmt.Errorf("name what to judge by %s or by -f, not both", object)
	}
	o.object = object
	report, err := runWhy(cmd.Context(), o.sourceFor(cmd), o.whyOptions)
	if err != nil {
		return err
	}
	if err := o.format.Write(cmd.OutOrStdout(), report); err != nil {
		return err
	}
	if len(report.Items) == 0 { // nothing runs for it, of which nothing can be said
		return exit{code: exitNo}
	}
	switch report.Worst() {
	case review.Unknown:
		return exit{code: exitCluster}
	case review.Denied:
		return exit{code: exitNo}
	}
	return nil
}
