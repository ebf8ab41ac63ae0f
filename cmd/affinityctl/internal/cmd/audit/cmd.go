// Package audit implements "affinityctl audit", which evaluates running Pods as if they were
// created now.
package audit

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// policyReportFormat writes the findings as objects that other tools show.
const policyReportFormat output.Format = "policyreport"

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	failOn    failOn
	misplaced bool // --placed
}

// New returns the audit command.
func New() *cobra.Command {
	o := &command{Flags: cmdutil.NewFlags(policyReportFormat), Options: Options{Mode: policy.Deny}, failOn: failOn{"denied", "missing", "underived", "unknown"}}
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List running Pods that would be denied, or are outside their class",
		Long: `Judge every Pod that has not finished as if it were created now, in mode deny whatever
its namespace's labels say, and list by release those that would be denied or warned
about, those of which it could not be told, and those on a node outside their class,
such as one that was relabelled since. Of a Pod that requires something of its neighbours
that is whether it could come back. Workloads that lack Pods are listed where these would
be refused, CronJobs and operators' resources where the next would be, and releases that
name a class and were not given it. Read it before a namespace or a class is made to deny.
Nothing is written.

It reads with your own rights, Pods and releases page by page. An AffinityExemption goes by
who creates a Pod. That follows from what controls it where that is a built-in workload;
others are taken to be created by whom an exemption names that says by ownerKind or
podSelector which Pods it is for, and how many these are is noted. Where one says neither, a
Pod that would be denied and that it could spare counts as unknown. Pods that are to end within
ten minutes are left out, and so are those of before their workload was changed, where that is
being rolled out and what takes their place would pass. --fail-on says what makes the exit
code 1: one or more of denied, missing, outside, underived, unknown and warned, or none.

Exit codes: 0 nothing of --fail-on was found, 1 something was, 2 the question was
bad, 4 the cluster could not be read.`,
		Example: `  # the namespace of the kubeconfig's context
  affinityctl audit

  # the whole cluster, in a pipeline that also fails on Pods outside their class
  affinityctl audit -A --fail-on denied,outside,unknown -o json

  # for tools that show PolicyReports
  affinityctl audit -A -o policyreport | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "Pods of all namespaces")
	f.BoolVar(&o.misplaced, "placed", false, "list instead the Pods and Machines on nodes that they could not enter now: of changed labels, with a NoExecute taint, or outside their class")
	f.Var(&o.failOn, "fail-on", "what makes the exit code 1: denied, missing, outside, underived, unknown, warned, by commas, or none")
	f.Var(&o.Mode, "mode", "judge as in a namespace of this mode: deny, warn or audit")
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	o.RequireNodes, o.UnreadAsResults = slices.Contains(o.failOn, "outside"), o.Format.Format == policyReportFormat
	if o.misplaced {
		report, err := FindMisplaced(cmd.Context(), o.SourceFor(cmd), o.Options)
		if err != nil {
			return err
		}
		return o.Print(cmd, report, len(report.Placed)+len(report.Notes) > 0 && !slices.Contains(o.failOn, "none"))
	}
	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.Options)
	if err != nil {
		return err
	}
	if o.Format.Format == policyReportFormat {
		err = report.writePolicyReports(cmd.OutOrStdout())
	} else {
		err = o.Format.Write(cmd.OutOrStdout(), report)
	}
	if err == nil && o.failOn.matches(&report.Summary) {
		return exit.Error{Code: exit.CodeNegative}
	}
	return err
}
