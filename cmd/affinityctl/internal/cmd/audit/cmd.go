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
		Long: `Evaluate every unfinished Pod as if it were created now, after any injection. Run this
command before you switch a class to deny, and after a rollout. The mode of the namespace
is ignored in favour of --mode.`,
		Example: `  # Also fail on Pods outside their class
  affinityctl audit -A --fail-on +outside

  # Publish the findings as PolicyReports
  affinityctl audit -A -o policyreport | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "audit all namespaces")
	f.BoolVar(&o.misplaced, "placed", false, "instead, list Pods and Machines that no longer fit their node because of changed labels, a taint or their class")
	f.Var(&o.failOn, "fail-on", `findings that cause exit status 1; see "help fail-on"`)
	f.Var(&o.Mode, "mode", "evaluate as if the namespace had this mode: deny, warn or audit")
	o.AddSnapshotFlags(cmd)
	o.AddRuleFlags(cmd)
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
