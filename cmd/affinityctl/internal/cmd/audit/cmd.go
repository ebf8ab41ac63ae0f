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
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// policyReportFormat prints the findings as PolicyReport objects.
const policyReportFormat output.Format = "policyreport"

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	source.AuditOptions
	failOn    cmdutil.FailOn
	misplaced bool // --placed
}

// New returns the audit command.
func New() *cobra.Command {
	o := &command{
		Flags:        cmdutil.NewListFlags(policyReportFormat),
		AuditOptions: source.AuditOptions{Mode: policy.Deny},
		failOn:       cmdutil.FailOn{"denied", "missing", "underived", "unknown", "pending", "stuck", "ineffective"},
	}
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List running Pods that would be denied, or are outside their class",
		Long: `Evaluate every unfinished Pod as if it were created now. Pods are evaluated in deny mode,
whatever the labels of their namespace, unless you set --mode. Where injection is on, they
are evaluated as they would be after injection. Run this command before you switch a class
to deny, and after a rollout. It changes nothing. To see what the enforce label would change
in a namespace, including for its node agents, use "affinityctl adopt".

The first line is the answer. Each cause follows once, with the workloads whose Pods
would be denied, are Pending because of their class, or run outside it.
"affinityctl help fail-on" lists the findings, and the Pods that are skipped.

The command reads with your credentials, and lists Pods and releases in pages. For
--snapshot, see "affinityctl help snapshots".

Exit codes: 0 if nothing in --fail-on was found; 1 if something was; 2 if the usage is
invalid; 4 if the cluster could not be read.`,
		Example: `  # Audit the namespace of the current context
  affinityctl audit

  # Check a rollout, and also fail on Pods outside their class
  affinityctl audit -A --fail-on +outside

  # Publish the findings as PolicyReports
  affinityctl audit -A -o policyreport | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "audit all namespaces")
	f.BoolVar(&o.misplaced, "placed", false, "instead, list Pods and Machines that no longer fit their node because of changed labels, a taint or their class")
	f.Var(&o.failOn, "fail-on", "comma-separated findings that cause exit code 1: denied, missing (Pods), outside (their class), underived (class not received), unknown, warned, pending, stuck, ineffective, foreign; or none. +NAME and -NAME edit the default")
	f.Var(&o.Mode, "mode", "evaluate as if the namespace had this mode: deny, warn or audit")
	o.AddSnapshotFlags(cmd)
	o.Rules.AddRules(f)
	o.AddFlags(cmd, "namespace of the Pods (default: the namespace of the current context)")
	return cmd
}

func (o *command) run(cmd *cobra.Command) error {
	o.RequireNodes = slices.Contains(o.failOn, "outside")
	o.UnreadAsResults = o.Format.Format == policyReportFormat

	if o.misplaced {
		report, err := FindMisplaced(cmd.Context(), o.SourceFor(cmd), o.AuditOptions)
		if err != nil {
			return err
		}
		// Placed lists what no longer fits its node.
		hasFindings := len(report.Placed) > 0 || len(report.Notes) > 0
		return o.Print(cmd, report, hasFindings && !slices.Contains(o.failOn, "none"))
	}

	report, err := Run(cmd.Context(), o.SourceFor(cmd), o.AuditOptions)
	if err != nil {
		return err
	}

	report.failed = report.fails(o.failOn)
	if o.Format.Format == policyReportFormat {
		err = report.writePolicyReports(cmd.OutOrStdout())
	} else {
		err = o.Format.Write(cmd.OutOrStdout(), report)
	}
	if err == nil && report.failed {
		return exit.Error{Code: exit.CodeNegative}
	}
	return err
}
