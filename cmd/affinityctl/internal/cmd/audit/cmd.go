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

// policyReportFormat prints the findings as PolicyReport objects.
const policyReportFormat output.Format = "policyreport"

// command holds the parsed flags.
type command struct {
	cmdutil.Flags
	Options
	failOn    cmdutil.FailOn
	misplaced bool // --placed
}

// New returns the audit command.
func New() *cobra.Command {
	o := &command{
		Flags:   cmdutil.NewListFlags(policyReportFormat),
		Options: Options{Mode: policy.Deny},
		failOn:  cmdutil.FailOn{"denied", "missing", "underived", "unknown", "pending", "stuck", "ineffective"},
	}
	cmd := &cobra.Command{
		Use:   "audit",
		Short: "List running Pods that would be denied, or are outside their class",
		Long: `Evaluate every unfinished Pod as if it were created now. Pods are evaluated in deny
mode, whatever the labels of their namespace, unless you set --mode. Where injection is
on, they are evaluated as they would be after injection. Run this command before you
switch a namespace or a class to deny.

The first line is the answer. An entry follows for each workload with Pods that would be
denied or get a warning, whose verdict could not be determined, or that are on a node
outside their class, for example because the node was relabelled. A Pod with required
binary affinity is checked for whether it could be recreated.

The report also lists workloads whose missing or future Pods would be denied, releases
that name a class but have not received it, and these problems (by --fail-on value):

  pending      Pods that are Pending because of their class, or would be if recreated,
               and bound volumes that their Pod's class cannot reach
  stuck        failed or suspended class changes, releases whose chart rejects the class
               in its values schema, and Jobs whose Pods are denied
  ineffective  class annotations without effect, releases with a class to which no Pod
               leads, and Helm hooks without a Flux label
  foreign      Pods on the nodes of an exclusive class that their namespace may not use

Two kinds of Pods are skipped: those that are due to terminate within ten minutes, and
those from an older revision of a workload that is rolling out a valid template.

AffinityExemptions depend on the user who creates a Pod. For a Pod of a built-in
workload, that user is the workload's controller. For other Pods, if an exemption
selects the Pod by ownerKind or podSelector, the exemption's user is assumed, and a note
counts these Pods. If an exemption sets neither field, a violating Pod that it might
cover is reported as unknown.

The command reads with your credentials, lists Pods and releases in pages, and changes
nothing. With --snapshot it reads files instead, such as the output of
"kubectl get -A -o yaml" for affinityclasses, affinityexemptions, tenants, namespaces,
nodes, helmreleases, pods, workloads, pvc and pv. It then covers all namespaces unless
you set -n.

Exit codes: 0 if nothing in --fail-on was found; 1 if something was; 2 if the usage is
invalid; 4 if the cluster could not be read.`,
		Example: `  # Audit the namespace of the current context
  affinityctl audit

  # Audit all namespaces, and also fail on Pods outside their class
  affinityctl audit -A --fail-on denied,outside,unknown -o json

  # Publish the findings as PolicyReports
  affinityctl audit -A -o policyreport | kubectl apply --server-side -f -`,
		Args: cmdutil.RejectArgs(cmdutil.UseNamespaceFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.AllNamespaces, "all-namespaces", "A", false, "audit all namespaces")
	f.BoolVar(&o.misplaced, "placed", false, "instead, list Pods and Machines that no longer fit their node because of changed labels, a NoExecute taint or their class")
	f.Var(&o.failOn, "fail-on", "comma-separated findings that cause exit code 1: denied, missing (Pods), outside (their class), underived (class not received), unknown, warned, pending, stuck, ineffective, foreign; or none")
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
		report, err := FindMisplaced(cmd.Context(), o.SourceFor(cmd), o.Options)
		if err != nil {
			return err
		}
		// Placed lists what no longer fits its node.
		hasFindings := len(report.Placed) > 0 || len(report.Notes) > 0
		return o.Print(cmd, report, hasFindings && !slices.Contains(o.failOn, "none"))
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
	if err == nil && report.fails(o.failOn) {
		return exit.Error{Code: exit.CodeNegative}
	}
	return err
}
