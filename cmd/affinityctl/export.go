package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

func newExport() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "export",
		Short: "Write policies by which others can hold Pods to their classes",
		Long: `Write the part of what the admission server decides that something simpler can hold,
for where the server does not run or is away.`,
	}
	cmd.AddCommand(newExportVAP())
	return cmd
}

// vapOptions select the namespaces that the policy covers.
type vapOptions struct {
	everywhere bool   // otherwise the namespace of the source
	server     string // where the policy's parameter ConfigMap is created
}

// vapCommand holds the parsed flags.
type vapCommand struct {
	commonFlags
	vapOptions
}

func (o *vapCommand) run(cmd *cobra.Command) error {
	report, err := runVap(cmd.Context(), o.sourceFor(cmd), o.vapOptions)
	if err != nil {
		return err
	}
	if err := writeVAP(cmd.OutOrStdout(), report.paramNamespace, report.static, report.mode); err != nil {
		return err
	}
	if report.Incomplete != nil {
		return exit{code: exitNo, err: report.Incomplete}
	}
	return nil
}

// vapReport holds what the exported policy is generated from.
type vapReport struct {
	// Incomplete explains why the policy may be weaker than the server. It is nil if it is not.
	Incomplete error

	paramNamespace string
	static         review.Static
	mode           func(namespace string) policy.Mode
}

func newExportVAP() *cobra.Command {
	o := &vapCommand{commonFlags: newFlags()}
	cmd := &cobra.Command{
		Use:   "vap",
		Short: "Write a ValidatingAdmissionPolicy that lets in only what keeps every class in use",
		Long: `Write a ValidatingAdmissionPolicy, with its parameter and bindings, that holds Pods to
their AffinityClasses without a webhook. It cannot tell which application a Pod is of. So it
lets in a Pod whose nodeSelector keeps the classes of all releases that deploy into its
namespace, and what a tenant may use; the admission server would let that Pod in, too, as far
as its owners can be read. Other Pods are refused, as the mode of the namespace says,
although the server might let them in.

A namespace whose applications have no such nodeSelector in common, as one with releases in
two datacenters, is named in a comment and not bound. That of a restricted tenant is bound all the
same, to any of the tenant's classes; where no nodeSelector keeps one, every Pod is refused.

It is written of what there is now, and holds as long as releases, Tenants and modes stay. The
chart's value failStatic installs the same policy, kept current, for the time in which no
server answers.

It reads with your own rights, and needs those to list HelmReleases of all namespaces.
Nothing is written to the cluster. Once applied it takes the place of the one before, also
for the namespaces that it does not name.

Exit codes: 0 the policy was written, 1 it was, and a release may name a class in what could
not be read, or the server holds a namespace to more, 2 the question was bad, 4 the cluster
could not be read.`,
		Example: `  # the namespace of the kubeconfig's context
  affinityctl export vap

  # every governed namespace
  affinityctl export vap -A | kubectl apply --server-side -f -`,
		Args: byFlag(namespaceByFlag),
		RunE: func(cmd *cobra.Command, _ []string) error { return o.run(cmd) },
	}
	f := cmd.Flags()
	f.BoolVarP(&o.everywhere, "all-namespaces", "A", false, "all governed namespaces")
	f.StringVar(&o.server, "server-namespace", "affinity-system", "namespace of the parameter: one that tenants cannot write in")
	o.rules.AddFlags(f)
	o.bindConnection(cmd, "namespace of the Pods; the context's when left out")
	return cmd
}

// runVap derives a ValidatingAdmissionPolicy from the releases, Tenants and modes of the cluster.
func runVap(ctx context.Context, src *source, o vapOptions) (*vapReport, error) {
	cluster, err := src.connect()
	if err != nil {
		return nil, err
	}
	only, err := cluster.in(ctx, o.everywhere)
	if err != nil {
		return nil, err
	}
	read, err := src.policies(ctx, cluster, "", state.HelmRelease)
	if err != nil {
		return nil, err
	}
	reads, err := cluster.lineage(read.Releases())
	if err != nil {
		return nil, err
	}
	mode := func(namespace string) policy.Mode {
		governed, _ := read.Policy().Namespace(namespace)
		return governed.Mode
	}
	var governed []string
	for name, labels := range read.Policy().Governed() {
		if labels.Mode != "" && (only == "" || name == only) {
			governed = append(governed, name)
		}
	}
	reviewer := review.New(func(namespace string) review.Reads { return reads.Begin(namespace) }, state.Fixed{State: read}, review.Options{})
	report := &vapReport{paramNamespace: o.server, static: reviewer.Static(ctx, governed, read.Releases().All()), mode: mode}
	if missing := read.Unread("", audit.ConfigMap); missing != nil { // one release must not keep all from having a policy
		report.Incomplete = fmt.Errorf("the policy lacks the class that a release may name in what could not be read: %w", missing)
	} else {
		report.Incomplete = stricterIn(read, only)
	}
	return report, nil
}
